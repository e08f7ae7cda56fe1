package io.rutile.engine.rocks.scan;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.LookAheadBatch;
import io.rutile.engine.rocks.ffi.IteratorCalls;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractRocksIterator;

/**
 * An in-place cursor over a RocksDB iterator. Creating, seeking and freeing use the Java API; only
 * the frequent steps and entry accesses use the C API.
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
     * @param maxSkipped the maximum number of consecutive deleted or overwritten entries to skip.
     *     Such entries may lie far beyond the rows that the caller needs, so the limit grows only
     *     with the work done.
     */
    @Nullable MergingIterator scan(byte[] from, int maxSkipped);
  }

  private static final int NOT_HELD = -1;

  /**
   * After this many consecutive steps, a scan is probably long enough for a block scan to pay off.
   */
  private static final int STEPS_BEFORE_BLOCK_SCAN = Threshold.of(512);

  /** The maximum number of steps between attempts. The interval doubles after each failure. */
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
  private @Nullable MergingIterator activeBlockScan;
  private @Nullable LookAheadBatch lookAheadBatch;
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
    int enteredSlot = slot;
    slot = NOT_HELD;
    if (enteredSlot != NOT_HELD) {
      cursor.gate().exit(enteredSlot);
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
      return beginBlockScan(blockScan);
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
    MergingIterator merged = activeBlockScan;
    if (merged != null) {
      return advanceBlockScan(merged);
    }
    if (--stepsLeft <= 0) {
      byte[] from = Arrays.copyOf(key(), keyLength + 1);
      MergingIterator blockScan = blocks.scan(from, backoffSteps);
      if (blockScan != null) {
        return beginBlockScan(blockScan);
      }
      backoffSteps = Math.min(2 * backoffSteps, MAX_STEPS_BEFORE_BLOCK_SCAN);
      stepsLeft = backoffSteps;
    }
    IteratorCalls.next(iteratorAddress);
    return afterMove();
  }

  /** Starts a block scan at {@code from}, or returns null if that is impossible. For tests. */
  @Nullable MergingIterator scanBlocks(byte[] from, int maxSkipped) {
    return blocks.scan(from, maxSkipped);
  }

  private boolean beginBlockScan(MergingIterator blockScan) {
    activeBlockScan = blockScan;
    cursor.attach(blockScan);
    return advanceBlockScan(blockScan);
  }

  private boolean advanceBlockScan(MergingIterator merged) {
    try {
      valid = merged.next();
    } catch (FallbackException e) {
      byte[] from = merged.resumeKey();
      endBlockScan();
      stepsLeft = backoffSteps;
      iterator.seek(from);
      return afterMove();
    }
    if (valid) {
      setEntry(merged.current());
    }
    return valid;
  }

  private void setEntry(SortedRun run) {
    keyAddress = run.keyAddress;
    keyLength = run.keyLength;
    valueAddress = run.valueAddress;
    valueLength = run.valueLength;
  }

  @Override
  public @Nullable LookAheadBatch lookAhead(int maxEntries) {
    requireEntry();
    MergingIterator merged = activeBlockScan;
    if (merged == null) {
      return null;
    }
    LookAheadBatch entries = lookAheadBatch;
    if (entries == null) {
      entries = new LookAheadBatch();
      lookAheadBatch = entries;
    }
    return merged.lookAhead(entries, maxEntries) == 0 ? null : entries;
  }

  @Override
  public void skip(int count) {
    MergingIterator merged = activeBlockScan;
    LookAheadBatch entries = lookAheadBatch;
    if (merged == null || entries == null || count > entries.size()) {
      throw new IllegalStateException("cannot skip past the look-ahead batch");
    }
    merged.skip(entries, count);
    setEntry(merged.current());
  }

  @Override
  public boolean prev() {
    requireEntry();
    if (activeBlockScan != null) {
      byte[] key = key();
      endBlockScan();
      iterator.seek(key);
      if (!afterMove()) {
        // The block scan found the key in a file that is newer than the iterator.
        return seekToLast();
      }
    }
    IteratorCalls.prev(iteratorAddress);
    stepsLeft = backoffSteps;
    return afterMove();
  }

  private void beginMove() {
    requireHeld();
    endBlockScan();
    stepsLeft = backoffSteps;
  }

  private void endBlockScan() {
    MergingIterator merged = activeBlockScan;
    if (merged != null) {
      activeBlockScan = null;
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
    activeBlockScan = null;
    cursor.close();
    scratch.close();
    if (lookAheadBatch != null) {
      lookAheadBatch.close();
      lookAheadBatch = null;
    }
  }
}
