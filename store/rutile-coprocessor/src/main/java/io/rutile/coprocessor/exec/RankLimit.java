package io.rutile.coprocessor.exec;

import io.rutile.proto.tipb.Expr;
import java.util.List;

/**
 * A LIMIT that also returns the rows that tie with its last row. The input is sorted by the keys.
 */
final class RankLimit extends Executor {
  private final Executor source;
  private final RunKey lastKey;
  private long remaining;

  RankLimit(Execution execution, Executor source, long limit, List<Expr> keys) {
    super(execution, source.schema());
    this.source = source;
    this.remaining = limit;
    this.lastKey = new RunKey(execution.compileTerms(keys, source.schema()));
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
    lastKey.evaluate(execution().context(), batch);
    int rowCount = (int) remaining;
    if (remaining > 0) {
      lastKey.set(rowCount - 1);
      remaining = 0;
    }
    // With a limit of 0 there is no last row, so nothing ties with it.
    while (rowCount < batch.size() && lastKey.matches(rowCount)) {
      rowCount++;
    }
    if (rowCount < batch.size()) {
      batch.truncate(rowCount);
      batch.setEnd(Batch.End.LAST);
      batch.setFailure(null);
    }
    return batch;
  }
}
