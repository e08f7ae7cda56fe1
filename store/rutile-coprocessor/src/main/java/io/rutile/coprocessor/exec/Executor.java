package io.rutile.coprocessor.exec;

import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.eval.FieldType;
import java.util.List;

/**
 * A query executor, which pulls batches of rows from its child and produces batches of its own.
 *
 * <p>Owned by: the thread that runs the request.
 */
public abstract class Executor {
  /** The maximum rows per batch, except from executors that buffer their output. */
  public static final int MAX_ROWS = Threshold.of(1024);

  private final Execution execution;
  private final List<FieldType> schema;
  private long elapsedNanos;
  private long producedRows;
  private long iterations;

  Executor(Execution execution, List<FieldType> schema) {
    this.execution = execution;
    this.schema = schema;
  }

  final Execution execution() {
    return execution;
  }

  /** The types of the output columns. */
  public final List<FieldType> schema() {
    return schema;
  }

  /**
   * Returns the next batch, which may be empty. Must not be called again after a batch that has a
   * failure, or whose end is not {@link Batch.End#MORE}.
   *
   * @param rows the maximum number of rows to read, for streaming executors
   */
  public final Batch next(int rows) {
    long start = execution.clock().monotonicNanos();
    Batch batch = produce(rows);
    elapsedNanos += execution.clock().monotonicNanos() - start;
    producedRows += batch.size();
    iterations++;
    return batch;
  }

  abstract Batch produce(int rows);

  /** Time spent here and in the executors below. */
  public final long elapsedNanos() {
    return elapsedNanos;
  }

  public final long producedRows() {
    return producedRows;
  }

  /** The number of batches produced so far. */
  public final long iterations() {
    return iterations;
  }
}
