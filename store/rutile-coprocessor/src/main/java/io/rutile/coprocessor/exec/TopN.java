package io.rutile.coprocessor.exec;

import io.rutile.proto.tipb.ByItem;
import java.util.List;

/** The executor for ORDER BY with LIMIT. The order of ties is unspecified. */
final class TopN extends Executor {
  private final Executor source;
  private final long limit;
  private final TopNHeap first;
  private final Batch output;

  TopN(Execution execution, Executor source, List<ByItem> order, long limit) {
    super(execution, source.schema());
    this.source = source;
    this.limit = limit;
    this.first = new TopNHeap(execution, source.schema(), order, limit);
    this.output = new Batch(source.schema());
  }

  @Override
  Batch produce(int rows) {
    if (limit == 0) {
      output.open(0, Batch.End.LAST);
      return output;
    }
    // A page smaller than the limit cannot hold the result, so leave the sorting to the client.
    long page = execution().page();
    if (page > 0 && limit > page) {
      return source.next(rows);
    }
    Batch batch = source.next(ROWS_MAX);
    batch.check();
    if (batch.size() > 0) {
      first.open(execution().context(), batch);
      for (int row = 0; row < batch.size(); row++) {
        first.offer(batch, row);
      }
    }
    if (batch.end() == Batch.End.MORE) {
      output.open(0, Batch.End.MORE);
    } else {
      first.finish();
      execution().memory().beginGatheredBatch();
      first.write(output, batch.end());
    }
    return output;
  }
}
