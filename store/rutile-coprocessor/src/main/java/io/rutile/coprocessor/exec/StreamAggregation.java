package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.expr.ValueOrder;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import java.util.Arrays;
import java.util.List;

/** Aggregates input that is sorted by group, so a group is complete when the next one starts. */
final class StreamAggregation extends Aggregation {
  private final ValueOrder[] orders;
  private Column[] current;
  private Column[] spare;
  private int count;
  private long wanted;

  StreamAggregation(
      Execution execution, Executor source, List<Expr> groupBy, List<Expr> functions) {
    super(execution, source, Parts.of(execution, source, groupBy, functions));
    this.orders =
        Arrays.stream(keys).map(key -> new ValueOrder(key.type())).toArray(ValueOrder[]::new);
    this.current = columns();
    this.spare = columns();
    this.wanted = execution.page();
  }

  private Column[] columns() {
    return Arrays.stream(keys).map(key -> Column.of(key.type().evalType())).toArray(Column[]::new);
  }

  @Override
  Batch produce(int rows) {
    Batch batch = source.next(ROWS_MAX);
    batch.check();
    if (batch.size() > 0) {
      reserve(batch.size());
      assign(evaluateKeys(batch), batch.size());
      update(batch);
    }
    Batch.End end = batch.end();
    if (execution().page() > 0) {
      if (count >= wanted) {
        end = Batch.End.PAGE;
      } else if (end == Batch.End.MORE && count > 1) {
        wanted += 1 - count;
      }
    }
    if (end != Batch.End.MORE) {
      return write(count, current, end);
    }
    int done = Math.max(0, count - 1);
    Batch results = write(done, current, end);
    if (done > 0) {
      keepLast();
    }
    return results;
  }

  /** Assigns rows to groups, opening a new group whenever the key changes. */
  private void assign(Column[] values, int rows) {
    for (int row = 0; row < rows; row++) {
      if (count == 0 || !isLast(values, row)) {
        for (int i = 0; i < values.length; i++) {
          current[i].appendFrom(values[i], row);
        }
        openGroup(count++);
      }
      groups[row] = count - 1;
    }
  }

  private boolean isLast(Column[] values, int row) {
    for (int i = 0; i < values.length; i++) {
      if (orders[i].compare(current[i], count - 1, values[i], row) != 0) {
        return false;
      }
    }
    return true;
  }

  private void keepLast() {
    for (int i = 0; i < current.length; i++) {
      spare[i].clear();
      spare[i].appendFrom(current[i], count - 1);
    }
    Column[] old = current;
    current = spare;
    spare = old;
    moveGroup(count - 1, 0);
    count = 1;
  }
}
