package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.proto.tipb.ByItem;
import io.rutile.proto.tipb.Expr;
import java.util.List;

/**
 * Outputs the first N rows of each partition, with or without an ordering. The input is grouped by
 * partition.
 */
final class PartitionTopN extends Executor {
  private final Executor source;
  private final long limit;
  private final RunKey partitionKey;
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
    List<Expr> keys = partition.stream().map(ByItem::getExpr).toList();
    this.partitionKey = new RunKey(execution.compileTerms(keys, source.schema()));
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
      partitionKey.evaluate(context, batch);
      for (int row = 0; row < batch.size(); row++) {
        if (!partitionKey.matches(row)) {
          heap.finish();
          partitionKey.set(row);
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
}
