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
 * A RocksDB iterator guarded by a gate. It tracks validity itself: RocksDB does not check it, and
 * moving or reading an invalid iterator is undefined behavior. Used by one thread.
 */
final class RocksCursor extends NativeChild implements EngineIterator, GuardedIterator {
  private static final int KEY_OFFSET = 2 * Long.BYTES;

  private final RocksIteratorInterface moves;
  private final AbstractRocksIterator<?> handle;
  private final List<AutoCloseable> with;
  private final boolean cacheOnly = CacheOnlyReads.isActive();
  private @Nullable AutoCloseable attached;
  private @Nullable IteratorBounds bounds;

  /** Arguments for the C API: the iterator's address, a length out-parameter and a seek key. */
  private @Nullable OffHeapBuffer scratch;

  private boolean valid;
  private boolean gaveUp;
  private boolean failed;

  /** The target of the last move, if that was a prefix seek. */
  private byte @Nullable [] sought;

  /**
   * @param handle an iterator over a column family or an SST file
   * @param with the native options and bounds, freed after the iterator in this order
   */
  RocksCursor(RocksKvEngine engine, AbstractRocksIterator<?> handle, List<AutoCloseable> with) {
    super(engine, new UseGate("the cursor", 1));
    this.moves = handle;
    this.handle = handle;
    this.with = with;
  }

  RocksCursor(RocksKvEngine engine, AbstractRocksIterator<?> handle, CursorOptions options) {
    this(engine, handle, options.parts());
    bounds = options.bounds();
  }

  /** Gives a {@linkplain CursorOptions.Use#POOLED_RANGE pooled} cursor its next range. */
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

  /** Prepares an iterator pointer for the C API, whose calls are cheaper than JNI's with arrays. */
  private long place(int keyBytes) {
    if (scratch == null) {
      scratch = new OffHeapBuffer();
    }
    long place = scratch.reserve(KEY_OFFSET + keyBytes);
    OffHeap.putLong(place, handle.getNativeHandle());
    return place;
  }

  private static byte[] copy(long address, long place) {
    return OffHeap.toArray(address, (int) OffHeap.getLong(place + Long.BYTES));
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
      long place = place(key.length);
      OffHeap.copyFrom(key, place + KEY_OFFSET);
      IteratorCalls.seek(place, place + KEY_OFFSET, key.length);
      return settle();
    } finally {
      gate().exit(slot);
    }
  }

  /** Requests for a hot row seek to it repeatedly, so a pooled cursor is often already in place. */
  boolean seekUnlessThere(byte[] key, int prefix) {
    if (standsAt(key, prefix)) {
      return true;
    }
    seek(key);
    sought = key.clone();
    return valid;
  }

  /** Relies on there being no entry between the last seek's target and the current key. */
  private boolean standsAt(byte[] key, int prefix) {
    byte[] last = sought;
    return valid
        && last != null
        && last.length >= prefix
        && Arrays.equals(last, 0, prefix, key, 0, prefix)
        && Bytes.compare(last, key) <= 0
        && Bytes.compare(key, key()) <= 0;
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    int slot = gate().enter();
    try {
      moves.seekForPrev(key);
      return settle();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public boolean seekToFirst() {
    int slot = gate().enter();
    try {
      moves.seekToFirst();
      return settle();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public boolean seekToLast() {
    int slot = gate().enter();
    try {
      moves.seekToLast();
      return settle();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public boolean next() {
    int slot = gate().enter();
    try {
      requireValid();
      moves.next();
      return settle();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public boolean prev() {
    int slot = gate().enter();
    try {
      requireValid();
      moves.prev();
      return settle();
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public byte[] key() {
    int slot = gate().enter();
    try {
      requireValid();
      long place = place(0);
      return copy(IteratorCalls.key(place, place + Long.BYTES), place);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public byte[] value() {
    int slot = gate().enter();
    try {
      requireValid();
      long place = place(0);
      return copy(IteratorCalls.value(place, place + Long.BYTES), place);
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

  /** A cursor that missed or failed to read an index block or a table may keep doing so. */
  boolean isReusable() {
    return !failed;
  }

  @Override
  void free() {
    freeAttached();
    handle.close();
    NativeObjects.closeAll(with);
    if (scratch != null) {
      scratch.close();
    }
  }

  /** Updates the validity after a move. An invalid iterator may have hit an error. */
  private boolean settle() {
    sought = null;
    valid = moves.isValid();
    gaveUp = false;
    if (!valid) {
      checkStatus();
    }
    return valid;
  }

  @Override
  public void checkStatus() {
    try {
      moves.status();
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
