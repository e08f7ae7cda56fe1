package io.rutile.txn.scan;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.DeadRanges;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the run of consecutive deleted rows that a scan is passing over. It looks up known ranges
 * of deleted rows in {@link DeadRanges}, so that the scan can skip them, and reports long runs
 * there for later scans. Owned by the scan's thread.
 */
final class DeadRun {
  /** The number of rows between two lookups in {@link DeadRanges}. */
  private static final int LOOKUP_ROWS = Threshold.of(8);

  private final DeadRanges ranges;
  private final int minRows;
  private final long readTs;

  /** The first key of the run, or null while there is no run. */
  private byte @Nullable [] start;

  private byte[] lastRow = Bytes.EMPTY;
  private int walkedRows;
  private long deletedTs;

  DeadRun(DeadRanges ranges, long readTs) {
    this.ranges = ranges;
    this.minRows = ranges.minRows();
    this.readTs = readTs;
  }

  /**
   * Starts a run at a forward scan's lower bound. Returns the key to seek to, or null to start at
   * the first row.
   */
  byte @Nullable [] begin(byte[] lower) {
    start = lower;
    return skipFrom(lower);
  }

  /**
   * Adds a row that has no Put after its last Delete.
   *
   * @param commitTs the commit_ts of that Delete or of a later record
   * @return the key to seek to, or null to continue with the next row
   */
  byte @Nullable [] add(byte[] row, long commitTs) {
    if (start == null) {
      start = row;
    }
    lastRow = row;
    deletedTs = Math.max(deletedTs, commitTs);
    return ++walkedRows % LOOKUP_ROWS == 0 ? skipFrom(row) : null;
  }

  /**
   * Like {@link #add}, for a reverse scan.
   *
   * @return the key before which to continue, or null to continue with the previous row
   */
  byte @Nullable [] addBefore(byte[] row, long commitTs) {
    if (start == null) {
      lastRow = row;
    }
    start = row;
    deletedTs = Math.max(deletedTs, commitTs);
    DeadRanges.Range range = ++walkedRows % LOOKUP_ROWS == 0 ? findSkippableRange(row) : null;
    return range == null ? null : range.start();
  }

  /** Ends the run, when the scan reaches its end or a row that may have a value. */
  void end() {
    byte[] first = start;
    if (first == null) {
      return;
    }
    if (walkedRows >= minRows) {
      byte[] end = Bytes.next(KeyCodec.appendTimestamp(lastRow, 0));
      ranges.report(new DeadRanges.Range(first, end, deletedTs));
    }
    start = null;
    walkedRows = 0;
    deletedTs = 0;
  }

  private byte @Nullable [] skipFrom(byte[] key) {
    byte[] end = null;
    for (DeadRanges.Range range = findSkippableRange(key);
        range != null;
        range = findSkippableRange(range.end())) {
      end = range.end();
    }
    return end;
  }

  /** Returns a skippable range around the key, which becomes part of the run, or null. */
  private DeadRanges.@Nullable Range findSkippableRange(byte[] key) {
    DeadRanges.Range range = ranges.rangeContaining(key);
    if (range == null || Long.compareUnsigned(range.deletedTs(), readTs) > 0) {
      return null;
    }
    deletedTs = Math.max(deletedTs, range.deletedTs());
    return range;
  }
}
