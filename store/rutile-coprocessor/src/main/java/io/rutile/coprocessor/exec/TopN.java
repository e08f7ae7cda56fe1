package io.rutile.coprocessor.exec;

import io.rutile.proto.tipb.ByItem;
import java.util.List;

/** The executor for ORDER BY with LIMIT. The order of ties is unspecified. */
final class TopN extends Executor {
  private final Executor source;
  private final long limit;
  private final TopNHeap heap;
  private final Batch output;

  TopN(Execution execution, Executor source, List<ByItem> order, long limit) {
    super(execution, source.schema());
    this.source = source;
    this.limit = limit;
    this.heap = new TopNHeap(execution, source.schema(), order, limit);
    this.output = new Batch(source.schema());
  }

  @Override
  Batch produce(int rows) {
    if (limit == 0) {
      output.reset(0, Batch.End.LAST);
      return output;
    }
    // A page smaller than the limit cannot hold the result, so leave the sorting to the client.
    long pageRows = execution().pageRows();
    if (pageRows > 0 && limit > pageRows) {
      return source.next(rows);
    }
    Batch batch = source.next(MAX_ROWS);
    batch.throwIfFailed();
    if (batch.size() > 0) {
      heap.evaluateKeys(execution().context(), batch);
      for (int row = 0; row < batch.size(); row++) {
        heap.offer(batch, row);
      }
    }
    if (batch.end() == Batch.End.MORE) {
      output.reset(0, Batch.End.MORE);
    } else {
      heap.finish();
      execution().memory().beginAggregatedBatch();
      heap.write(output, batch.end());
    }
    return output;
  }
}
