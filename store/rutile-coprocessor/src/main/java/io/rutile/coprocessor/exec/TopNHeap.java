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
 * A max-heap that keeps the first N of the rows offered to it. Evicted rows stay in memory until
 * they match the live rows in number or size.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class TopNHeap {
  private static final int GARBAGE_MIN = Threshold.of(1024);

  private static final int GARBAGE_BYTES_MIN = Threshold.of(1 << 20);

  private final long limit;
  private final Term[] terms;
  private final boolean[] descending;
  private final ValueOrder[] orders;
  private final KeptRows rows;
  private final Column[] offered;
  private final Column[] values;

  /** Indexes of the kept rows. The first {@code done} are finished and no longer in the heap. */
  private int[] places = new int[32];

  private int done;
  private int count;

  /** {@link #valueBytes} after the last compaction. */
  private long liveBytes;

  TopNHeap(Execution execution, List<FieldType> schema, List<ByItem> order, long limit) {
    this.limit = limit;
    this.terms = execution.terms(order.stream().map(ByItem::getExpr).toList(), schema);
    this.descending = new boolean[terms.length];
    this.orders = new ValueOrder[terms.length];
    for (int i = 0; i < terms.length; i++) {
      descending[i] = order.get(i).getDesc();
      orders[i] = new ValueOrder(terms[i].type());
    }
    this.rows = new KeptRows(execution.context(), schema);
    this.offered = new Column[terms.length];
    this.values =
        Arrays.stream(terms)
            .map(term -> Column.retained(term.type().evalType()))
            .toArray(Column[]::new);
  }

  /** Evaluates the sort keys of the batch. */
  void open(EvalContext context, Batch batch) {
    for (int i = 0; i < terms.length; i++) {
      offered[i] = terms[i].evaluate(context, batch);
    }
  }

  /** Keeps the row if it is among the first N so far. */
  void offer(Batch batch, int row) {
    if (count - done < limit) {
      if (count == places.length) {
        places = Arrays.copyOf(places, count * 2);
      }
      places[count++] = add(batch, row);
      siftUp(count - 1 - done);
    } else if (limit > 0 && compare(offered, row, values, places[done]) < 0) {
      places[done] = add(batch, row);
      siftDown(0, count - done);
      if (rows.size() > 2 * count + GARBAGE_MIN
          || valueBytes() > 2 * liveBytes + GARBAGE_BYTES_MIN) {
        dropEvicted();
      }
    }
  }

  private int add(Batch batch, int row) {
    for (int i = 0; i < values.length; i++) {
      values[i].appendFrom(offered[i], row);
    }
    return rows.add(batch, row);
  }

  private void dropEvicted() {
    for (int i = 0; i < values.length; i++) {
      values[i] = values[i].compact(places, count);
    }
    rows.keep(places, count);
    liveBytes = valueBytes();
    for (int at = 0; at < count; at++) {
      places[at] = at;
    }
  }

  /** Sorts the rows in the heap, marks them finished, and starts an empty heap. */
  void finish() {
    for (int left = count - done; left > 1; ) {
      left--;
      swap(0, left);
      siftDown(0, left);
    }
    done = count;
  }

  private long valueBytes() {
    return rows.valueBytes() + KeptRows.valueBytes(values);
  }

  /** How many rows are finished. */
  int finished() {
    return done;
  }

  /** Outputs the finished rows. The batch is valid until {@link #dropFinished}. */
  void write(Batch output, Batch.End end) {
    rows.write(Arrays.copyOf(places, done), done, output, end);
  }

  void dropFinished() {
    System.arraycopy(places, done, places, 0, count - done);
    count -= done;
    done = 0;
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
    return compare(values, places[done + left], values, places[done + right]);
  }

  private void siftUp(int from) {
    int at = from;
    while (at > 0 && compareAt(at, (at - 1) / 2) > 0) {
      swap(at, (at - 1) / 2);
      at = (at - 1) / 2;
    }
  }

  private void siftDown(int from, int size) {
    int at = from;
    while (2 * at + 1 < size) {
      int child = 2 * at + 1;
      // Prefer the right child on a tie, so that equal rows come out in TiKV's order.
      if (child + 1 < size && compareAt(child + 1, child) >= 0) {
        child++;
      }
      if (compareAt(child, at) <= 0) {
        return;
      }
      swap(at, child);
      at = child;
    }
  }

  private void swap(int left, int right) {
    int place = places[done + left];
    places[done + left] = places[done + right];
    places[done + right] = place;
  }
}
