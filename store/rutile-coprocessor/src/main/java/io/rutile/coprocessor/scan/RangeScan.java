package io.rutile.coprocessor.scan;

import io.rutile.base.bytes.KeyRange;
import io.rutile.txn.mvcc.BlockScanner;
import io.rutile.txn.mvcc.RowSink;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads the rows of a request's ranges one range after the other, and knows how far it is: how many
 * rows each range gave, and which keys are done with, so that another request can go on from there.
 *
 * <p>Owned by the thread that runs the request.
 */
public final class RangeScan {
  private final BlockScanner scanner;
  private final List<KeyRange> ranges;
  private final boolean backward;
  private final boolean oneLength;
  private final List<Long> counts = new ArrayList<>();
  private int next;
  private boolean inRange;
  private long rows;
  private long bytes;

  /** Where the part begins that is not reported yet, and where it ends. */
  private byte[] from = {};

  private byte[] reached = {};

  /**
   * @param ranges in the order of their keys
   * @param backward whether to read them, and each of them, from the end
   * @param oneLength whether all keys of a range with its start's beginning have its length
   */
  public RangeScan(
      BlockScanner scanner, List<KeyRange> ranges, boolean backward, boolean oneLength) {
    this.scanner = scanner;
    this.ranges = backward ? ranges.reversed() : ranges;
    this.backward = backward;
    this.oneLength = oneLength;
    if (!ranges.isEmpty()) {
      KeyRange first = this.ranges.getFirst();
      this.from = backward ? first.end() : first.start();
    }
  }

  /**
   * Adds rows until the sink has {@code wanted} rows or is full. False when there are no more.
   *
   * <p>Where a read fails, the rows before it are in the sink.
   */
  public boolean fill(RowSink sink, int wanted) {
    while (sink.size() < wanted && !sink.isFull()) {
      int before = sink.size();
      long bytesBefore = sink.storedBytes();
      try {
        if (!inRange && !begin(sink)) {
          return false;
        }
        if (inRange) {
          inRange = scanner.fill(sink, wanted);
        }
      } finally {
        count(sink, before, bytesBefore);
      }
    }
    return true;
  }

  /** Goes to the next range; one of a single key is read at once. */
  private boolean begin(RowSink sink) {
    if (next == ranges.size()) {
      if (!ranges.isEmpty()) {
        KeyRange last = ranges.getLast();
        reached = backward ? last.start() : last.end();
      }
      return false;
    }
    KeyRange range = ranges.get(next++);
    counts.add(0L);
    if (TableRanges.isOneKey(range) || (oneLength && TableRanges.isOneOfItsLength(range))) {
      scanner.get(range.start(), sink);
    } else {
      scanner.begin(range.start(), range.end());
      inRange = true;
    }
    return true;
  }

  private void count(RowSink sink, int before, long bytesBefore) {
    int added = sink.size() - before;
    if (added == 0) {
      return;
    }
    counts.set(counts.size() - 1, counts.getLast() + added);
    rows += added;
    bytes += sink.storedBytes() - bytesBefore;
    byte[] last = sink.lastKey();
    reached = backward ? last : Arrays.copyOf(last, last.length + 1);
  }

  /** Rows that each range gave, for those that were begun, since the last call. */
  public List<Long> takeCounts() {
    List<Long> taken = List.copyOf(counts);
    counts.clear();
    counts.add(0L);
    return taken;
  }

  /** The keys that were done with since the last call. */
  public KeyRange takeScanned() {
    KeyRange scanned = backward ? new KeyRange(reached, from) : new KeyRange(from, reached);
    from = reached;
    return scanned;
  }

  /** Rows read so far. */
  public long rows() {
    return rows;
  }

  /** Bytes of the encoded keys and of the values read so far. */
  public long bytes() {
    return bytes;
  }

  /** Whether another read at a later time may see other rows though none was written. */
  public boolean sawUnsettled() {
    return scanner.sawUnsettled();
  }
}
