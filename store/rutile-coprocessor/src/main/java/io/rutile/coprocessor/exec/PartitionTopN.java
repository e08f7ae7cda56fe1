package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.expr.ValueOrder;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ByItem;
import java.util.Arrays;
import java.util.List;

/**
 * Outputs the first N rows of each partition, with or without an ordering. The input is grouped by
 * partition.
 */
final class PartitionTopN extends Executor {
  private final Executor source;
  private final long limit;
  private final Term[] partition;
  private final ValueOrder[] orders;
  private final Column[] currentKey;
  private final Column[] partitionValues;
  private final TopNHeap heap;
  private final Batch output;

  PartitionTopN(
      Execution execution,
      Executor source,
      List<ByItem> partition,
      List<ByItem> order,
      long limit) {
    super(execution, source.schema());
    this.source = source;
    this.limit = limit;
    this.partition =
        execution.compileTerms(partition.stream().map(ByItem::getExpr).toList(), source.schema());
    this.orders =
        Arrays.stream(this.partition)
            .map(term -> new ValueOrder(term.type()))
            .toArray(ValueOrder[]::new);
    this.currentKey =
        Arrays.stream(this.partition)
            .map(term -> Column.of(term.type().evalType()))
            .toArray(Column[]::new);
    this.partitionValues = new Column[currentKey.length];
    this.heap = new TopNHeap(execution, source.schema(), order, limit);
    this.output = new Batch(source.schema());
  }

  @Override
  Batch produce(int rows) {
    if (limit == 0) {
      output.reset(0, Batch.End.LAST);
      return output;
    }
    long pageRows = execution().pageRows();
    if (pageRows > 0 && limit > pageRows / 2) {
      return source.next(rows);
    }
    if (heap.finishedCount() > 0) {
      heap.dropFinished();
    }
    Batch batch = source.next(MAX_ROWS);
    batch.throwIfFailed();
    if (batch.size() > 0) {
      EvalContext context = execution().context();
      heap.evaluateKeys(context, batch);
      for (int i = 0; i < partition.length; i++) {
        partitionValues[i] = partition[i].evaluate(context, batch);
      }
      for (int row = 0; row < batch.size(); row++) {
        if (!isInCurrentPartition(row)) {
          heap.finish();
          setCurrentKey(row);
        }
        heap.offer(batch, row);
      }
    }
    Batch.End end = batch.end();
    if (end == Batch.End.MORE
        && pageRows > 0
        && producedRows() + heap.finishedCount() >= pageRows) {
      // The next request resumes after the rows read from the current partition.
      end = Batch.End.PAGE;
    }
    if (end != Batch.End.MORE) {
      heap.finish();
    }
    if (heap.finishedCount() > 0) {
      execution().memory().beginAggregatedBatch();
      heap.write(output, end);
    } else {
      output.reset(0, end);
    }
    return output;
  }

  private boolean isInCurrentPartition(int row) {
    for (int i = 0; i < currentKey.length; i++) {
      if (currentKey[i].size() == 0
          || orders[i].compare(currentKey[i], 0, partitionValues[i], row) != 0) {
        return false;
      }
    }
    return true;
  }

  private void setCurrentKey(int row) {
    for (int i = 0; i < currentKey.length; i++) {
      currentKey[i].clear();
      currentKey[i].appendFrom(partitionValues[i], row);
    }
  }
}
