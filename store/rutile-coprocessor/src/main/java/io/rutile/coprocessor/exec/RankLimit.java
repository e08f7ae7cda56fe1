package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.expr.ValueOrder;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import java.util.Arrays;
import java.util.List;

/**
 * A LIMIT that also returns the rows that tie with its last row. The input is sorted by the keys.
 */
final class RankLimit extends Executor {
  private final Executor source;
  private final Term[] keys;
  private final ValueOrder[] orders;
  private final Column[] lastKey;
  private final Column[] values;
  private long remaining;

  RankLimit(Execution execution, Executor source, long limit, List<Expr> keys) {
    super(execution, source.schema());
    this.source = source;
    this.remaining = limit;
    this.keys = execution.compileTerms(keys, source.schema());
    this.orders =
        Arrays.stream(this.keys).map(key -> new ValueOrder(key.type())).toArray(ValueOrder[]::new);
    this.lastKey =
        Arrays.stream(this.keys)
            .map(key -> Column.of(key.type().evalType()))
            .toArray(Column[]::new);
    this.values = new Column[lastKey.length];
  }

  @Override
  Batch produce(int rows) {
    boolean limitReached = remaining == 0;
    Batch batch =
        source.next(
            limitReached || !(source instanceof Scan) ? rows : (int) Math.min(remaining, rows));
    if (batch.size() < remaining) {
      remaining -= batch.size();
      return batch;
    }
    if (batch.size() == 0) {
      return batch;
    }
    EvalContext context = execution().context();
    for (int i = 0; i < keys.length; i++) {
      values[i] = keys[i].evaluate(context, batch);
    }
    int rowCount = (int) remaining;
    if (remaining > 0) {
      setLastKey(rowCount - 1);
      remaining = 0;
    }
    while (rowCount < batch.size() && tiesWithLastKey(rowCount)) {
      rowCount++;
    }
    if (rowCount < batch.size()) {
      batch.truncate(rowCount);
      batch.setEnd(Batch.End.LAST);
      batch.setFailure(null);
    }
    return batch;
  }

  private void setLastKey(int row) {
    for (int i = 0; i < lastKey.length; i++) {
      lastKey[i].clear();
      lastKey[i].appendFrom(values[i], row);
    }
  }

  /** With a limit of 0 there is no last row, so nothing ties with it. */
  private boolean tiesWithLastKey(int row) {
    for (int i = 0; i < lastKey.length; i++) {
      if (lastKey[i].size() == 0 || orders[i].compare(lastKey[i], 0, values[i], row) != 0) {
        return false;
      }
    }
    return true;
  }
}
