package io.rutile.coprocessor.exec;

import io.rutile.base.bytes.KeyRange;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.scan.RangeScan;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.coprocessor.scan.TableRows;
import io.rutile.txn.mvcc.RowBlock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/** Reads table rows by key, from any region on this store. */
final class RowsByKey extends Executor {
  private final TableRows reader;
  private final Deque<RangeScan> scans = new ArrayDeque<>();
  private final QueryMemory memory = QueryMemory.current();
  private final RowBlock block = new RowBlock(memory.batch());
  private final Batch output;

  /** The keys, in ascending order, of rows that are read from the same location. */
  record Group(RowStore.Location location, List<byte[]> keys) {}

  RowsByKey(Execution execution, TableRows reader) {
    super(execution, reader.schema());
    this.reader = reader;
    this.output = new Batch(reader.schema());
  }

  void enqueue(List<Group> groups) {
    for (Group group : groups) {
      scans.add(
          new RangeScan(
              group.location().open(reader.isKeyOnly(), reader.needsCommitTs()),
              ranges(group.keys()),
              false,
              true));
    }
  }

  /** Returns one range per run of consecutive keys. */
  private static List<KeyRange> ranges(List<byte[]> keys) {
    List<KeyRange> ranges = new ArrayList<>();
    for (byte[] key : keys) {
      byte[] nextKey = next(key);
      KeyRange last = ranges.isEmpty() ? null : ranges.getLast();
      if (last != null && Arrays.equals(last.end(), key)) {
        ranges.set(ranges.size() - 1, new KeyRange(last.start(), nextKey));
      } else {
        ranges.add(new KeyRange(key, nextKey));
      }
    }
    return ranges;
  }

  /** The next key of the same length. */
  private static byte[] next(byte[] key) {
    byte[] next = key.clone();
    for (int i = next.length - 1; i >= 0; i--) {
      if (++next[i] != 0) {
        break;
      }
    }
    return next;
  }

  boolean hasMore() {
    return !scans.isEmpty();
  }

  @Override
  Batch produce(int maxRows) {
    int rows = memory.beginBatch(maxRows);
    block.clear();
    RuntimeException failure = null;
    try {
      while (!scans.isEmpty() && block.size() < rows && !block.isFull()) {
        if (!scans.getFirst().fill(block, rows)) {
          scans.removeFirst();
        }
      }
    } catch (RuntimeException e) {
      if (memory.hasFailedReservation()) {
        throw e;
      }
      failure = e;
    }
    memory.recordBatchRows(block.size());
    reader.locate(block);
    output.reset(reader, schema().isEmpty() ? 0 : block.size(), Batch.End.MORE);
    output.setFailure(failure);
    return output;
  }
}
