package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.handle.UseGate;
import io.rutile.engine.rocks.ffi.IteratorCalls;
import io.rutile.engine.rocks.ffi.NativeObjects;
import io.rutile.engine.rocks.ffi.RocksErrors;
import io.rutile.engine.rocks.scan.GuardedIterator;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractRocksIterator;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIteratorInterface;

/**
 * A RocksDB iterator with a {@link UseGate} that keeps it from being freed while in use. It tracks
 * validity itself: RocksDB does not check it, and moving or reading an invalid iterator is
 * undefined behavior. Used by one thread.
 */
final class RocksCursor extends NativeChild implements EngineIterator, GuardedIterator {
  private static final int KEY_OFFSET = 2 * Long.BYTES;

  private final RocksIteratorInterface iterator;
  private final AbstractRocksIterator<?> handle;
  private final List<AutoCloseable> resources;
  private final boolean cacheOnly = CacheOnlyReads.isActive();
  private @Nullable AutoCloseable attached;
  private @Nullable IteratorBounds bounds;

  /** Arguments for the C API: the iterator's address, a length out-parameter and a seek key. */
  private @Nullable OffHeapBuffer scratch;

  private boolean valid;
  private boolean gaveUp;
  private boolean failed;

  /** The target of the last move, if that was a prefix seek. */
  private byte @Nullable [] lastSeekTarget;

  /**
   * @param handle an iterator over a column family or an SST file
   * @param resources the native options and bounds, freed after the iterator in this order
   */
  RocksCursor(
      RocksKvEngine engine, AbstractRocksIterator<?> handle, List<AutoCloseable> resources) {
    super(engine, new UseGate("the cursor", 1));
    this.iterator = handle;
    this.handle = handle;
    this.resources = resources;
  }

  RocksCursor(RocksKvEngine engine, AbstractRocksIterator<?> handle, CursorOptions options) {
    this(engine, handle, options.resources());
    bounds = options.bounds();
  }

  /** Sets the range of a {@linkplain CursorOptions.Kind#POOLED_RANGE pooled} cursor for reuse. */
  void setBounds(byte[] lower, byte[] upper) {
    int slot = gate().enter();
    try {
      Objects.requireNonNull(bounds).set(lower, upper);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public AbstractRocksIterator<?> handle() {
    return handle;
  }

  @Override
  public void attach(@Nullable AutoCloseable other) {
    attached = other;
  }

  /** Synchronized, because the engine may be closing the cursor at the same time. */
  synchronized void freeAttached() {
    AutoCloseable other = attached;
    if (other != null) {
      attached = null;
      NativeObjects.closeAll(List.of(other));
    }
  }

  /**
   * Returns the address of the argument buffer for the C API, which starts with the iterator
   * pointer and has room for a key. C API calls are cheaper than JNI calls that pass arrays.
   */
  private long prepareArguments(int keyBytes) {
    if (scratch == null) {
      scratch = new OffHeapBuffer();
    }
    long arguments = scratch.reserve(KEY_OFFSET + keyBytes);
    OffHeap.putLong(arguments, handle.getNativeHandle());
    return arguments;
  }

  private static byte[] copy(long address, long arguments) {
    return OffHeap.toArray(address, (int) OffHeap.getLong(arguments + Long.BYTES));
  }

  @Override
  public boolean valid() {
    gate().exit(gate().enter());
    return valid;
  }

  @Override
  public boolean seek(byte[] key) {
    int slot = gate().enter();
    try {
      long arguments = prepareArguments(key.length);
      OffHeap.copyFrom(key, arguments + KEY_OFFSET);
      IteratorCalls.seek(arguments, arguments + KEY_OFFSET, key.length);
      return afterMove();
    } finally {
      gate().exit(slot);
    }
  }

  /**
   * Seeks, unless the cursor is already at the target. That is common for a pooled cursor, because
   * requests for a hot row seek to it repeatedly.
   */
  boolean seekIfNeeded(byte[] key, int prefixLength) {
    if (isAt(key, prefixLength)) {
      return true;
    }
    seek(key);
    lastSeekTarget = key.clone();
    return valid;
  }

  /**
   * Whether a seek to {@code key} would end at the current entry. Relies on there being no entry
   * between the last seek's target and the current key.
   */
  private boolean isAt(byte[] key, int prefixLength) {
    byte[] last = lastSeekTarget;
    return valid
        && last != null
        && last.length >= prefixLength
        && Arrays.equals(last, 0, prefixLength, key, 0, prefixLength)
        && Bytes.compare(last, key) <= 0
        && Bytes.compare(key, key()) <= 0;
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    int slot = gate().enter();
    try {
      iterator.seekForPrev(key);
      return afterMove();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public boolean seekToFirst() {
    int slot = gate().enter();
    try {
      iterator.seekToFirst();
      return afterMove();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public boolean seekToLast() {
    int slot = gate().enter();
    try {
      iterator.seekToLast();
      return afterMove();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public boolean next() {
    int slot = gate().enter();
    try {
      requireValid();
      iterator.next();
      return afterMove();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public boolean prev() {
    int slot = gate().enter();
    try {
      requireValid();
      iterator.prev();
      return afterMove();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public byte[] key() {
    int slot = gate().enter();
    try {
      requireValid();
      long arguments = prepareArguments(0);
      return copy(IteratorCalls.key(arguments, arguments + Long.BYTES), arguments);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public byte[] value() {
    int slot = gate().enter();
    try {
      requireValid();
      long arguments = prepareArguments(0);
      return copy(IteratorCalls.value(arguments, arguments + Long.BYTES), arguments);
    } finally {
      gate().exit(slot);
    }
  }

  /**
   * Whether the last move gave up because it would have skipped too many entries. Only possible for
   * a cursor that was opened with such a limit.
   */
  boolean gaveUp() {
    return gaveUp;
  }

  /**
   * Whether the cursor may return to a pool. After a cache miss or a read error on an index block
   * or a table, it may keep failing.
   */
  boolean isReusable() {
    return !failed;
  }

  @Override
  void free() {
    freeAttached();
    handle.close();
    NativeObjects.closeAll(resources);
    if (scratch != null) {
      scratch.close();
    }
  }

  /** Updates the validity after a move. An invalid iterator may have hit an error. */
  private boolean afterMove() {
    lastSeekTarget = null;
    valid = iterator.isValid();
    gaveUp = false;
    if (!valid) {
      checkStatus();
    }
    return valid;
  }

  @Override
  public void checkStatus() {
    try {
      iterator.status();
    } catch (RocksDBException e) {
      gaveUp = RocksErrors.isIncomplete(e);
      failed |= cacheOnly || !gaveUp;
      if (gaveUp) {
        if (cacheOnly) {
          throw CacheOnlyReads.abandon();
        }
        return;
      }
      throw RocksErrors.translate(engine().name() + ": scan failed", e);
    }
  }

  private void requireValid() {
    if (!valid) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "the cursor is not on an entry");
    }
  }
}
