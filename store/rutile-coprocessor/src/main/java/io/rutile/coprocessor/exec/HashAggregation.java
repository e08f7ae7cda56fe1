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
  private int groupCount;

  HashAggregation(Execution execution, Executor source, List<Expr> groupBy, List<Expr> functions) {
    super(execution, source, CompiledExprs.of(execution, source, groupBy, functions));
    this.table = new Groups(Term.types(keys));
  }

  @Override
  Batch produce(int rows) {
    // All rows are needed, so small batches would not help.
    Batch batch = source.next(MAX_ROWS);
    batch.throwIfFailed();
    if (batch.size() > 0) {
      ensureRowCapacity(batch.size());
      if (keys.length == 0) {
        ensureGroups(1);
      } else {
        table.find(evaluateKeys(batch), batch.size(), groups);
        ensureGroups(table.count());
      }
      update(batch);
    }
    Batch.End end = batch.end();
    long pageRows = execution().pageRows();
    if (pageRows > 0 && groupCount >= pageRows) {
      end = Batch.End.PAGE;
    }
    if (end != Batch.End.MORE) {
      execution().memory().beginAggregatedBatch();
    }
    return write(
        end == Batch.End.MORE ? 0 : groupCount, keys.length == 0 ? NO_KEYS : table.keys(), end);
  }

  private void ensureGroups(int count) {
    while (groupCount < count) {
      initGroup(groupCount++);
    }
  }
}
