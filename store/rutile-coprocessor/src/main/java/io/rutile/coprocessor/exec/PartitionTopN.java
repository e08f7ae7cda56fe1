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
  private final Column[] last;
  private final Column[] values;
  private final TopNHeap first;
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
        execution.terms(partition.stream().map(ByItem::getExpr).toList(), source.schema());
    this.orders =
        Arrays.stream(this.partition)
            .map(term -> new ValueOrder(term.type()))
            .toArray(ValueOrder[]::new);
    this.last =
        Arrays.stream(this.partition)
            .map(term -> Column.of(term.type().evalType()))
            .toArray(Column[]::new);
    this.values = new Column[last.length];
    this.first = new TopNHeap(execution, source.schema(), order, limit);
    this.output = new Batch(source.schema());
  }

  @Override
  Batch produce(int rows) {
    if (limit == 0) {
      output.open(0, Batch.End.LAST);
      return output;
    }
    long page = execution().page();
    if (page > 0 && limit > page / 2) {
      return source.next(rows);
    }
    if (first.finished() > 0) {
      first.dropFinished();
    }
    Batch batch = source.next(ROWS_MAX);
    batch.check();
    if (batch.size() > 0) {
      EvalContext context = execution().context();
      first.open(context, batch);
      for (int i = 0; i < partition.length; i++) {
        values[i] = partition[i].evaluate(context, batch);
      }
      for (int row = 0; row < batch.size(); row++) {
        if (!isLast(row)) {
          first.finish();
          setLast(row);
        }
        first.offer(batch, row);
      }
    }
    Batch.End end = batch.end();
    if (end == Batch.End.MORE && page > 0 && produced() + first.finished() >= page) {
      // The next request resumes after the rows read from the current partition.
      end = Batch.End.PAGE;
    }
    if (end != Batch.End.MORE) {
      first.finish();
    }
    if (first.finished() > 0) {
      execution().memory().beginGatheredBatch();
      first.write(output, end);
    } else {
      output.open(0, end);
    }
    return output;
  }

  private boolean isLast(int row) {
    for (int i = 0; i < last.length; i++) {
      if (last[i].size() == 0 || orders[i].compare(last[i], 0, values[i], row) != 0) {
        return false;
      }
    }
    return true;
  }

  private void setLast(int row) {
    for (int i = 0; i < last.length; i++) {
      last[i].clear();
      last[i].appendFrom(values[i], row);
    }
  }
}
