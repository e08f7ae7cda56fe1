package io.rutile.engine.rocks.scan;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EntriesAhead;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.rocks.ffi.IteratorCalls;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractRocksIterator;

/**
 * An in-place cursor over a RocksDB iterator. Creating, seeking and freeing use the Java API, like
 * any other cursor; only the frequent steps and entry accesses use the C API.
 *
 * <p>A scan that has taken many forward steps, or is known to be long, switches from the iterator
 * to reading SST blocks directly, which is several times faster ({@link MergingIterator}). If it
 * meets data that the block reader does not support, it falls back to the iterator and tries again
 * later.
 */
final class NativeCursor extends InPlaceCursor {
  /** Starts block scans. */
  interface BlockScans {
    /**
     * Starts a block scan of the cursor's range at {@code from}, or returns null if that is
     * impossible.
     *
     * @param skippedMax the maximum number of consecutive hidden entries to skip. Such entries may
     *     lie far beyond the rows that the caller needs, so the limit grows only with the work
     *     done.
     */
    @Nullable MergingIterator scan(byte[] from, int skippedMax);
  }

  private static final int NOT_HELD = -1;

  /**
   * After this many consecutive steps, the scan is probably long enough for a block scan to pay
   * off.
   */
  private static final int STEPS_BEFORE_BLOCK_SCAN = Threshold.of(512);

  /** The maximum number of steps between attempts. The number doubles after each failed attempt. */
  private static final int MAX_STEPS_BEFORE_BLOCK_SCAN = Threshold.of(1 << 20);

  private final GuardedIterator cursor;
  private final BlockScans blocks;
  private final byte @Nullable [] startFrom;
  private final AbstractRocksIterator<?> iterator;
  private final OffHeapBuffer scratch = new OffHeapBuffer();

  /** The C API's iterator type: a struct that holds the address of the C++ iterator. */
  private final long iteratorAddress = scratch.address();

  /** The out-parameter for lengths. */
  private final long lengthAddress = iteratorAddress + Long.BYTES;

  private int slot = NOT_HELD;
  private boolean valid;
  private @Nullable MergingIterator runs;
  private @Nullable EntriesAhead ahead;
  private int stepsLeft = STEPS_BEFORE_BLOCK_SCAN;
  private int backoffSteps = STEPS_BEFORE_BLOCK_SCAN;

  /**
   * @param startFrom the lower bound, if the scan should start as a block scan; otherwise null
   */
  NativeCursor(GuardedIterator cursor, BlockScans blocks, byte @Nullable [] startFrom) {
    this.cursor = cursor;
    this.blocks = blocks;
    this.startFrom = startFrom;
    this.iterator = cursor.handle();
    OffHeap.putLong(iteratorAddress, iterator.getNativeHandle());
  }

  @Override
  protected void enter() {
    if (slot != NOT_HELD) {
      throw new IllegalStateException("the cursor is already held");
    }
    slot = cursor.gate().enter();
  }

  @Override
  protected void exit() {
    int held = slot;
    slot = NOT_HELD;
    if (held != NOT_HELD) {
      cursor.gate().exit(held);
    }
  }

  @Override
  public boolean seek(byte[] key) {
    beginMove();
    iterator.seek(key);
    return afterMove();
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    beginMove();
    iterator.seekForPrev(key);
    return afterMove();
  }

  @Override
  public boolean seekToFirst() {
    beginMove();
    MergingIterator blockScan = startFrom == null ? null : blocks.scan(startFrom, backoffSteps);
    if (blockScan != null) {
      return begin(blockScan);
    }
    iterator.seekToFirst();
    return afterMove();
  }

  @Override
  public boolean seekToLast() {
    beginMove();
    iterator.seekToLast();
    return afterMove();
  }

  @Override
  public boolean next() {
    requireEntry();
    MergingIterator merged = runs;
    if (merged != null) {
      return nextOf(merged);
    }
    if (--stepsLeft <= 0) {
      byte[] from = Arrays.copyOf(key(), keyLength + 1);
      MergingIterator blockScan = blocks.scan(from, backoffSteps);
      if (blockScan != null) {
        return begin(blockScan);
      }
      backoffSteps = Math.min(2 * backoffSteps, MAX_STEPS_BEFORE_BLOCK_SCAN);
      stepsLeft = backoffSteps;
    }
    IteratorCalls.next(iteratorAddress);
    return afterMove();
  }

  /** Starts a block scan at {@code from}, or returns null if that is impossible. For tests. */
  @Nullable MergingIterator scanBlocks(byte[] from, int skippedMax) {
    return blocks.scan(from, skippedMax);
  }

  private boolean begin(MergingIterator blockScan) {
    runs = blockScan;
    cursor.attach(blockScan);
    return nextOf(blockScan);
  }

  private boolean nextOf(MergingIterator merged) {
    try {
      valid = merged.next();
    } catch (FallbackException e) {
      byte[] from = merged.resumeKey();
      endRuns();
      stepsLeft = backoffSteps;
      iterator.seek(from);
      return afterMove();
    }
    if (valid) {
      show(merged.current());
    }
    return valid;
  }

  private void show(SortedRun run) {
    keyAddress = run.keyAddress;
    keyLength = run.keyLength;
    valueAddress = run.valueAddress;
    valueLength = run.valueLength;
  }

  @Override
  public @Nullable EntriesAhead lookAhead(int most) {
    requireEntry();
    MergingIterator merged = runs;
    if (merged == null) {
      return null;
    }
    EntriesAhead entries = ahead;
    if (entries == null) {
      entries = new EntriesAhead();
      ahead = entries;
    }
    return merged.lookAhead(entries, most) == 0 ? null : entries;
  }

  @Override
  public void skip(int count) {
    MergingIterator merged = runs;
    EntriesAhead entries = ahead;
    if (merged == null || entries == null || count > entries.size()) {
      throw new IllegalStateException("cannot skip past the look-ahead batch");
    }
    merged.skip(entries, count);
    show(merged.current());
  }

  @Override
  public boolean prev() {
    requireEntry();
    if (runs != null) {
      byte[] key = key();
      endRuns();
      iterator.seek(key);
      if (!afterMove()) {
        return seekToLast(); // Only the newer files had the key.
      }
    }
    IteratorCalls.prev(iteratorAddress);
    stepsLeft = backoffSteps;
    return afterMove();
  }

  private void beginMove() {
    requireHeld();
    endRuns();
    stepsLeft = backoffSteps;
  }

  private void endRuns() {
    MergingIterator merged = runs;
    if (merged != null) {
      runs = null;
      cursor.attach(null);
      merged.close();
    }
  }

  private boolean afterMove() {
    valid = IteratorCalls.valid(iteratorAddress);
    if (!valid) {
      cursor.checkStatus();
      return false;
    }
    keyAddress = IteratorCalls.key(iteratorAddress, lengthAddress);
    keyLength = (int) OffHeap.getLong(lengthAddress);
    valueAddress = NOT_FETCHED;
    return true;
  }

  @Override
  protected void fetchValue() {
    requireEntry();
    valueAddress = IteratorCalls.value(iteratorAddress, lengthAddress);
    valueLength = (int) OffHeap.getLong(lengthAddress);
  }

  private void requireHeld() {
    if (slot == NOT_HELD) {
      throw new IllegalStateException("the cursor is not held");
    }
  }

  private void requireEntry() {
    requireHeld();
    if (!valid) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "the cursor is not on an entry");
    }
  }

  @Override
  public void close() {
    exit();
    valid = false;
    runs = null;
    cursor.close();
    scratch.close();
    if (ahead != null) {
      ahead.close();
      ahead = null;
    }
  }
}
