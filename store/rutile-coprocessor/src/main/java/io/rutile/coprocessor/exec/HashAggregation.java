package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import java.util.List;

/**
 * Hash aggregation over unsorted input, with or without GROUP BY. Empty input yields no row, even
 * without GROUP BY: this is the partial stage, and the final stage supplies that row.
 */
final class HashAggregation extends Aggregation {
  private static final Column[] NO_KEYS = {};

  private final Groups table;
  private int count;

  HashAggregation(Execution execution, Executor source, List<Expr> groupBy, List<Expr> functions) {
    super(execution, source, Parts.of(execution, source, groupBy, functions));
    this.table = new Groups(Term.types(keys));
  }

  @Override
  Batch produce(int rows) {
    // All rows are needed, so small batches would not help.
    Batch batch = source.next(ROWS_MAX);
    batch.check();
    if (batch.size() > 0) {
      reserve(batch.size());
      if (keys.length == 0) {
        openGroups(1);
      } else {
        table.find(evaluateKeys(batch), batch.size(), groups);
        openGroups(table.count());
      }
      update(batch);
    }
    Batch.End end = batch.end();
    long page = execution().page();
    if (page > 0 && count >= page) {
      end = Batch.End.PAGE;
    }
    if (end != Batch.End.MORE) {
      execution().memory().beginGatheredBatch();
    }
    return write(end == Batch.End.MORE ? 0 : count, keys.length == 0 ? NO_KEYS : table.keys(), end);
  }

  private void openGroups(int wanted) {
    while (count < wanted) {
      openGroup(count++);
    }
  }
}
