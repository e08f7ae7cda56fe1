package io.rutile.coprocessor.exec;

/** The LIMIT executor. */
final class Limit extends Executor {
  private final Executor source;
  private long remaining;

  Limit(Execution execution, Executor source, long limit) {
    super(execution, source.schema());
    this.source = source;
    this.remaining = limit;
  }

  @Override
  Batch produce(int rows) {
    // A scan need not read beyond the limit. A limit of 0 reads one row and drops it.
    int maxRows = source instanceof Scan ? Math.clamp(remaining, 1, rows) : rows;
    Batch batch = source.next(maxRows);
    if (batch.size() < remaining) {
      remaining -= batch.size();
    } else {
      batch.truncate((int) remaining);
      batch.setEnd(Batch.End.LAST);
      batch.setFailure(null);
      remaining = 0;
    }
    return batch;
  }
}
