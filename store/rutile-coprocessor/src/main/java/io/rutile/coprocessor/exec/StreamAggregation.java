package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.expr.ValueOrder;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import java.util.Arrays;
import java.util.List;

/** Aggregates input that is sorted by group, so a group is complete when the next one starts. */
final class StreamAggregation extends Aggregation {
  private final ValueOrder[] orders;
  private Column[] groupKeys;
  private Column[] spareKeys;
  private int groupCount;
  private long remainingPageRows;

  StreamAggregation(
      Execution execution, Executor source, List<Expr> groupBy, List<Expr> functions) {
    super(execution, source, CompiledExprs.of(execution, source, groupBy, functions));
    this.orders =
        Arrays.stream(keys).map(key -> new ValueOrder(key.type())).toArray(ValueOrder[]::new);
    this.groupKeys = newKeyColumns();
    this.spareKeys = newKeyColumns();
    this.remainingPageRows = execution.pageRows();
  }

  private Column[] newKeyColumns() {
    return Arrays.stream(keys).map(key -> Column.of(key.type().evalType())).toArray(Column[]::new);
  }

  @Override
  Batch produce(int rows) {
    Batch batch = source.next(MAX_ROWS);
    batch.throwIfFailed();
    if (batch.size() > 0) {
      ensureRowCapacity(batch.size());
      assignGroups(evaluateKeys(batch), batch.size());
      update(batch);
    }
    Batch.End end = batch.end();
    if (execution().pageRows() > 0) {
      if (groupCount >= remainingPageRows) {
        end = Batch.End.PAGE;
      } else if (end == Batch.End.MORE && groupCount > 1) {
        remainingPageRows += 1 - groupCount;
      }
    }
    if (end != Batch.End.MORE) {
      return write(groupCount, groupKeys, end);
    }
    int completeGroups = Math.max(0, groupCount - 1);
    Batch results = write(completeGroups, groupKeys, end);
    if (completeGroups > 0) {
      retainLastGroup();
    }
    return results;
  }

  /** Assigns rows to groups, opening a new group whenever the key changes. */
  private void assignGroups(Column[] values, int rows) {
    for (int row = 0; row < rows; row++) {
      if (groupCount == 0 || !isInLastGroup(values, row)) {
        for (int i = 0; i < values.length; i++) {
          groupKeys[i].appendFrom(values[i], row);
        }
        initGroup(groupCount++);
      }
      groups[row] = groupCount - 1;
    }
  }

  private boolean isInLastGroup(Column[] values, int row) {
    for (int i = 0; i < values.length; i++) {
      if (orders[i].compare(groupKeys[i], groupCount - 1, values[i], row) != 0) {
        return false;
      }
    }
    return true;
  }

  private void retainLastGroup() {
    for (int i = 0; i < groupKeys.length; i++) {
      spareKeys[i].clear();
      spareKeys[i].appendFrom(groupKeys[i], groupCount - 1);
    }
    Column[] old = groupKeys;
    groupKeys = spareKeys;
    spareKeys = old;
    moveGroup(groupCount - 1, 0);
    groupCount = 1;
  }
}
