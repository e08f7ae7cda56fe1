package io.rutile.coprocessor.scan;

import io.rutile.base.bytes.KeyRange;
import io.rutile.txn.mvcc.BlockScanner;
import io.rutile.txn.mvcc.RowSink;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Scans a request's ranges in order. It tracks the row count of each range and the keys scanned so
 * far, so that another request can resume from there.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class RangeScan {
  private final BlockScanner scanner;
  private final List<KeyRange> ranges;
  private final boolean backward;
  private final boolean fixedLengthKeys;
  private final List<Long> counts = new ArrayList<>();
  private int nextRange;
  private boolean inRange;
  private long rows;
  private long bytes;

  /** The bounds of the scanned range that has not been reported yet. */
  private byte[] scannedFrom = {};

  private byte[] scannedTo = {};

  /**
   * @param ranges the ranges to scan, in key order
   * @param fixedLengthKeys whether every key that has a range's start as its prefix is as long as
   *     that start
   */
  public RangeScan(
      BlockScanner scanner, List<KeyRange> ranges, boolean backward, boolean fixedLengthKeys) {
    this.scanner = scanner;
    this.ranges = backward ? ranges.reversed() : ranges;
    this.backward = backward;
    this.fixedLengthKeys = fixedLengthKeys;
    if (!ranges.isEmpty()) {
      KeyRange first = this.ranges.getFirst();
      this.scannedFrom = backward ? first.end() : first.start();
    }
  }

  /**
   * Adds rows until the sink has {@code maxRows} rows or is full. Returns false at the end.
   *
   * <p>If a read fails, the rows before it stay in the sink.
   */
  public boolean fill(RowSink sink, int maxRows) {
    while (sink.size() < maxRows && !sink.isFull()) {
      int rowsBefore = sink.size();
      long bytesBefore = sink.storedBytes();
      try {
        if (!inRange && !beginNextRange(sink)) {
          return false;
        }
        if (inRange) {
          inRange = scanner.fill(sink, maxRows);
        }
      } finally {
        recordProgress(sink, rowsBefore, bytesBefore);
      }
    }
    return true;
  }

  /** Starts the next range. A point range is read at once. */
  private boolean beginNextRange(RowSink sink) {
    if (nextRange == ranges.size()) {
      if (!ranges.isEmpty()) {
        KeyRange last = ranges.getLast();
        scannedTo = backward ? last.start() : last.end();
      }
      return false;
    }
    KeyRange range = ranges.get(nextRange++);
    counts.add(0L);
    if (TableRanges.isPoint(range) || (fixedLengthKeys && TableRanges.isFixedLengthPoint(range))) {
      scanner.get(range.start(), sink);
    } else {
      scanner.begin(range.start(), range.end());
      inRange = true;
    }
    return true;
  }

  private void recordProgress(RowSink sink, int rowsBefore, long bytesBefore) {
    int added = sink.size() - rowsBefore;
    if (added == 0) {
      return;
    }
    counts.set(counts.size() - 1, counts.getLast() + added);
    rows += added;
    bytes += sink.storedBytes() - bytesBefore;
    byte[] last = sink.lastKey();
    scannedTo = backward ? last : Arrays.copyOf(last, last.length + 1);
  }

  /** Returns the row count of each range scanned since the last call. */
  public List<Long> takeCounts() {
    List<Long> result = List.copyOf(counts);
    counts.clear();
    counts.add(0L);
    return result;
  }

  /** Returns the key range scanned since the last call. */
  public KeyRange takeScanned() {
    KeyRange scanned =
        backward ? new KeyRange(scannedTo, scannedFrom) : new KeyRange(scannedFrom, scannedTo);
    scannedFrom = scannedTo;
    return scanned;
  }

  /** The number of rows read so far. */
  public long rows() {
    return rows;
  }

  /** The total size of the encoded keys and values read so far. */
  public long bytes() {
    return bytes;
  }

  /** Whether a later read may see different rows even if nothing more is written. */
  public boolean metNewerData() {
    return scanner.metNewerData();
  }
}
