package io.rutile.coprocessor.exec;

import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.expr.ValueOrder;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ByItem;
import java.util.Arrays;
import java.util.List;

/**
 * A max-heap that keeps the first N, in sort order, of the rows offered to it. {@link #finish}
 * sorts the heap's rows for output, after which they are called finished. Evicted rows stay in
 * memory until they match the live rows in number or size.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class TopNHeap {
  private static final int MIN_GARBAGE = Threshold.of(1024);

  private static final int MIN_GARBAGE_BYTES = Threshold.of(1 << 20);

  private final long limit;
  private final Term[] terms;
  private final boolean[] descending;
  private final ValueOrder[] orders;
  private final RetainedRows rows;
  private final Column[] batchKeys;
  private final Column[] sortKeys;

  /** Indexes of the kept rows: first the {@code finishedCount} finished rows, then the heap. */
  private int[] rowIndexes = new int[32];

  private int finishedCount;
  private int count;

  /** {@link #valueBytes} after the last compaction. */
  private long liveBytes;

  TopNHeap(Execution execution, List<FieldType> schema, List<ByItem> order, long limit) {
    this.limit = limit;
    this.terms = execution.compileTerms(order.stream().map(ByItem::getExpr).toList(), schema);
    this.descending = new boolean[terms.length];
    this.orders = new ValueOrder[terms.length];
    for (int i = 0; i < terms.length; i++) {
      descending[i] = order.get(i).getDesc();
      orders[i] = new ValueOrder(terms[i].type());
    }
    this.rows = new RetainedRows(execution.context(), schema);
    this.batchKeys = new Column[terms.length];
    this.sortKeys =
        Arrays.stream(terms)
            .map(term -> Column.retained(term.type().evalType()))
            .toArray(Column[]::new);
  }

  void evaluateKeys(EvalContext context, Batch batch) {
    for (int i = 0; i < terms.length; i++) {
      batchKeys[i] = terms[i].evaluate(context, batch);
    }
  }

  /** Keeps the row if it is among the first N so far. */
  void offer(Batch batch, int row) {
    if (count - finishedCount < limit) {
      if (count == rowIndexes.length) {
        rowIndexes = Arrays.copyOf(rowIndexes, count * 2);
      }
      rowIndexes[count++] = add(batch, row);
      siftUp(count - 1 - finishedCount);
    } else if (limit > 0 && compare(batchKeys, row, sortKeys, rowIndexes[finishedCount]) < 0) {
      rowIndexes[finishedCount] = add(batch, row);
      siftDown(0, count - finishedCount);
      if (rows.size() > 2 * count + MIN_GARBAGE
          || valueBytes() > 2 * liveBytes + MIN_GARBAGE_BYTES) {
        dropEvicted();
      }
    }
  }

  private int add(Batch batch, int row) {
    for (int i = 0; i < sortKeys.length; i++) {
      sortKeys[i].appendFrom(batchKeys[i], row);
    }
    return rows.add(batch, row);
  }

  private void dropEvicted() {
    for (int i = 0; i < sortKeys.length; i++) {
      sortKeys[i] = sortKeys[i].compact(rowIndexes, count);
    }
    rows.retainRows(rowIndexes, count);
    liveBytes = valueBytes();
    for (int index = 0; index < count; index++) {
      rowIndexes[index] = index;
    }
  }

  /** Sorts the rows in the heap, marks them finished, and starts an empty heap. */
  void finish() {
    for (int heapSize = count - finishedCount; heapSize > 1; ) {
      heapSize--;
      swap(0, heapSize);
      siftDown(0, heapSize);
    }
    finishedCount = count;
  }

  private long valueBytes() {
    return rows.valueBytes() + RetainedRows.valueBytes(sortKeys);
  }

  int finishedCount() {
    return finishedCount;
  }

  /** Outputs the finished rows. The batch is valid until {@link #dropFinished}. */
  void write(Batch output, Batch.End end) {
    rows.write(Arrays.copyOf(rowIndexes, finishedCount), finishedCount, output, end);
  }

  void dropFinished() {
    System.arraycopy(rowIndexes, finishedCount, rowIndexes, 0, count - finishedCount);
    count -= finishedCount;
    finishedCount = 0;
    dropEvicted();
  }

  private int compare(Column[] left, int leftRow, Column[] right, int rightRow) {
    for (int i = 0; i < orders.length; i++) {
      int order = orders[i].compare(left[i], leftRow, right[i], rightRow);
      if (order != 0) {
        return descending[i] ? -order : order;
      }
    }
    return 0;
  }

  private int compareAt(int left, int right) {
    return compare(
        sortKeys, rowIndexes[finishedCount + left], sortKeys, rowIndexes[finishedCount + right]);
  }

  private void siftUp(int from) {
    int index = from;
    while (index > 0 && compareAt(index, (index - 1) / 2) > 0) {
      swap(index, (index - 1) / 2);
      index = (index - 1) / 2;
    }
  }

  private void siftDown(int from, int size) {
    int index = from;
    while (2 * index + 1 < size) {
      int child = 2 * index + 1;
      // Prefer the right child on a tie, so that equal rows come out in TiKV's order.
      if (child + 1 < size && compareAt(child + 1, child) >= 0) {
        child++;
      }
      if (compareAt(child, index) <= 0) {
        return;
      }
      swap(index, child);
      index = child;
    }
  }

  private void swap(int left, int right) {
    int rowIndex = rowIndexes[finishedCount + left];
    rowIndexes[finishedCount + left] = rowIndexes[finishedCount + right];
    rowIndexes[finishedCount + right] = rowIndex;
  }
}
