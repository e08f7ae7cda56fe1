package io.rutile.engine.rocks.scan;

import io.rutile.base.memory.OffHeap;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.LookAheadBatch;
import io.rutile.engine.rocks.ffi.NativeObjects;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Merges sorted runs (the memtables, or the SST files of one level) by key, up to a bound. For
 * equal keys, the newest run wins.
 *
 * <p>Nearly all entries come from the run of the bottommost level. So the other runs are consulted
 * only when the current run reaches the smallest of their keys, the <em>fence</em>. Most keys need
 * not even be compared with the fence, since the run reports the length of the prefix that each key
 * shares with the previous key.
 *
 * <p>Owned by one cursor.
 */
final class MergingIterator implements AutoCloseable {
  /** A {@link #fencePrefixLength} that forces the next key to be compared with the fence. */
  private static final int ALWAYS_COMPARE = Integer.MAX_VALUE;

  /** The initial look-ahead, when the distance to the fence is unknown. */
  private static final int INITIAL_LOOK_AHEAD = Threshold.of(8);

  private final List<? extends SortedRun> runs;
  private final List<? extends AutoCloseable> resources;
  private final OffHeapBuffer upper = new OffHeapBuffer();
  private final int upperLength;
  private @Nullable SortedRun current;
  private long fenceAddress;

  /** The fence key's length; 0 if there is no fence. */
  private int fenceLength;

  /** The length of the common prefix of the current key and the fence. */
  private int fencePrefixLength;

  private int lookAheadSize = INITIAL_LOOK_AHEAD;

  /** The size of the last look-ahead batch, and how many of its entries were consumed. */
  private int batchSize;

  private int batchConsumed;

  /**
   * @param runs the runs, newest first, each positioned on its first entry
   * @param upperBound the exclusive upper bound; empty for none
   * @param resources objects to close after the runs
   */
  MergingIterator(
      List<? extends SortedRun> runs, byte[] upperBound, List<? extends AutoCloseable> resources) {
    this.runs = runs;
    this.resources = resources;
    upper.set(upperBound);
    this.upperLength = upperBound.length;
  }

  /** The run that holds the current entry. */
  SortedRun current() {
    SortedRun run = current;
    if (run == null) {
      throw new IllegalStateException("there is no current entry");
    }
    return run;
  }

  /**
   * Moves to the next entry, or to the first entry on the first call.
   *
   * @throws FallbackException if RocksDB's iterator must continue from {@link #resumeKey()}
   */
  boolean next() {
    SortedRun run = current;
    while (run != null) {
      run.consumed = true;
      if (run.next()
          && (run.sharedPrefixLength > fencePrefixLength
              || fenceLength == 0
              || isBeforeFence(run))) {
        if (!run.deleted) {
          return true;
        }
      } else {
        run = null;
      }
    }
    return selectLiveEntry();
  }

  /** Fills a batch with the current run's next entries, up to the fence, and returns the count. */
  int lookAhead(LookAheadBatch batch, int maxEntries) {
    if (batchConsumed < batchSize) {
      // The caller is stepping one entry at a time; a step must not cost a full look-ahead.
      lookAheadSize = Math.min(lookAheadSize, 2 * batchConsumed + 1);
    }
    int limit = Math.min(maxEntries, lookAheadSize);
    int count = current().lookAhead(batch, limit);
    if (fenceLength > 0 && count > 0 && !isBeforeFence(batch, count - 1)) {
      count = firstPastFence(batch, count - 1);
      // Entries past the fence were decoded needlessly, and will be decoded again.
      lookAheadSize = Math.clamp(2L * count, INITIAL_LOOK_AHEAD, LookAheadBatch.MAX_ENTRIES);
    } else if (count == lookAheadSize) {
      lookAheadSize = Math.min(LookAheadBatch.MAX_ENTRIES, 2 * lookAheadSize);
    }
    batchSize = count;
    batchConsumed = 0;
    batch.setSize(count);
    return count;
  }

  private int firstPastFence(LookAheadBatch entries, int knownPastFence) {
    int low = 0;
    int high = knownPastFence;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (isBeforeFence(entries, middle)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private boolean isBeforeFence(LookAheadBatch entries, int entry) {
    return OffHeap.compare(
            entries.keys()[entry], entries.keyLengths()[entry], fenceAddress, fenceLength)
        < 0;
  }

  void skip(LookAheadBatch entries, int count) {
    batchConsumed = count;
    current().skip(entries, count);
    fencePrefixLength = ALWAYS_COMPARE;
  }

  private boolean selectLiveEntry() {
    while (selectRun()) {
      SortedRun run = current();
      if (!run.deleted) {
        return true;
      }
      run.consumed = true;
      run.next();
    }
    return false;
  }

  private boolean isBeforeFence(SortedRun run) {
    int commonPrefix = OffHeap.mismatch(run.keyAddress, run.keyLength, fenceAddress, fenceLength);
    if (commonPrefix == fenceLength) {
      return false;
    }
    if (commonPrefix == run.keyLength) {
      fencePrefixLength = ALWAYS_COMPARE;
      return true;
    }
    fencePrefixLength = commonPrefix;
    return Byte.compareUnsigned(
            OffHeap.getByte(run.keyAddress + commonPrefix),
            OffHeap.getByte(fenceAddress + commonPrefix))
        < 0;
  }

  /** Selects the run with the smallest key, and sets the fence. */
  private boolean selectRun() {
    SortedRun first = null;
    for (SortedRun run : runs) {
      if (!run.valid) {
        continue;
      }
      int cmp = first == null ? -1 : compare(run, first);
      if (cmp < 0) {
        first = run;
      } else if (cmp == 0 && first != null) {
        SortedRun older = run;
        if (run.isUnordered() && first.isUnordered() && isNewer(run, first)) {
          older = first;
          first = run;
        }
        older.consumed = true;
        older.next();
      }
    }
    current = first;
    if (first == null
        || (upperLength > 0
            && OffHeap.compare(first.keyAddress, first.keyLength, upper.address(), upperLength)
                >= 0)) {
      return false;
    }
    setFence(first);
    return true;
  }

  private static boolean isNewer(SortedRun run, SortedRun other) {
    if (run.entrySequence == other.entrySequence
        || run.entrySequence == 0
        || other.entrySequence == 0) {
      throw new FallbackException("two SST files contain the same key and their order is unknown");
    }
    return run.entrySequence > other.entrySequence;
  }

  private void setFence(SortedRun first) {
    fenceAddress = upper.address();
    fenceLength = upperLength;
    for (SortedRun run : runs) {
      if (run != first
          && run.valid
          && (fenceLength == 0
              || OffHeap.compare(run.keyAddress, run.keyLength, fenceAddress, fenceLength) < 0)) {
        fenceAddress = run.keyAddress;
        fenceLength = run.keyLength;
      }
    }
    fencePrefixLength = ALWAYS_COMPARE;
  }

  private static int compare(SortedRun a, SortedRun b) {
    return OffHeap.compare(a.keyAddress, a.keyLength, b.keyAddress, b.keyLength);
  }

  /** The key from which to resume: every entry before it has been returned. */
  byte[] resumeKey() {
    byte[] smallest = null;
    for (SortedRun run : runs) {
      if (run.valid) {
        byte[] key = new byte[run.keyLength + (run.consumed ? 1 : 0)];
        OffHeap.copyTo(run.keyAddress, run.keyLength, key, 0);
        if (smallest == null || Arrays.compareUnsigned(key, smallest) < 0) {
          smallest = key;
        }
      }
    }
    if (smallest == null) {
      throw new IllegalStateException("no sorted run is positioned on an entry");
    }
    return smallest;
  }

  @Override
  public void close() {
    current = null;
    NativeObjects.closeAll(runs);
    NativeObjects.closeAll(resources);
    upper.close();
  }
}
