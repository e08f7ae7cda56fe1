package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.expr.ValueOrder;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import java.util.Arrays;
import java.util.List;

/**
 * A LIMIT that also returns the rows that tie with the last one. The input is sorted by the keys.
 */
final class RankLimit extends Executor {
  private final Executor source;
  private final Term[] keys;
  private final ValueOrder[] orders;
  private final Column[] last;
  private final Column[] values;
  private long left;

  RankLimit(Execution execution, Executor source, long limit, List<Expr> keys) {
    super(execution, source.schema());
    this.source = source;
    this.left = limit;
    this.keys = execution.terms(keys, source.schema());
    this.orders =
        Arrays.stream(this.keys).map(key -> new ValueOrder(key.type())).toArray(ValueOrder[]::new);
    this.last =
        Arrays.stream(this.keys)
            .map(key -> Column.of(key.type().evalType()))
            .toArray(Column[]::new);
    this.values = new Column[last.length];
  }

  @Override
  Batch produce(int rows) {
    boolean full = left == 0;
    Batch batch =
        source.next(full || !(source instanceof Scan) ? rows : (int) Math.min(left, rows));
    if (batch.size() < left) {
      left -= batch.size();
      return batch;
    }
    if (batch.size() == 0) {
      return batch;
    }
    EvalContext context = execution().context();
    for (int i = 0; i < keys.length; i++) {
      values[i] = keys[i].evaluate(context, batch);
    }
    int kept = (int) left;
    if (left > 0) {
      setLast(kept - 1);
      left = 0;
    }
    while (kept < batch.size() && isLast(kept)) {
      kept++;
    }
    if (kept < batch.size()) {
      batch.truncate(kept);
      batch.setEnd(Batch.End.LAST);
      batch.setFailure(null);
    }
    return batch;
  }

  private void setLast(int row) {
    for (int i = 0; i < last.length; i++) {
      last[i].clear();
      last[i].appendFrom(values[i], row);
    }
  }

  /** With a limit of 0 there is no last row, so nothing ties with it. */
  private boolean isLast(int row) {
    for (int i = 0; i < last.length; i++) {
      if (last[i].size() == 0 || orders[i].compare(last[i], 0, values[i], row) != 0) {
        return false;
      }
    }
    return true;
  }
}
