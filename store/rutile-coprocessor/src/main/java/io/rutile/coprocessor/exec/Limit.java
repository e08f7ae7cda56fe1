package io.rutile.coprocessor.exec;

/** The LIMIT executor. */
final class Limit extends Executor {
  private final Executor source;
  private long left;

  Limit(Execution execution, Executor source, long limit) {
    super(execution, source.schema());
    this.source = source;
    this.left = limit;
  }

  @Override
  Batch produce(int rows) {
    // A scan need not read beyond the limit. A limit of 0 reads one row and drops it.
    int wanted = source instanceof Scan ? Math.clamp(left, 1, rows) : rows;
    Batch batch = source.next(wanted);
    if (batch.size() < left) {
      left -= batch.size();
    } else {
      batch.truncate((int) left);
      batch.setEnd(Batch.End.LAST);
      batch.setFailure(null);
      left = 0;
    }
    return batch;
  }
}
