package io.rutile.coprocessor.exec;

import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.eval.FieldType;
import java.util.List;

/**
 * One step of a query: gives batches of rows, for which it pulls batches from the step below.
 *
 * <p>Owned by the thread that runs the request.
 */
public abstract class Executor {
  /** Rows that a batch has at most, but for those that are gathered before they are given. */
  public static final int ROWS_MAX = Threshold.of(1024);

  private final Execution execution;
  private final List<FieldType> schema;
  private long nanos;
  private long produced;
  private long iterations;

  Executor(Execution execution, List<FieldType> schema) {
    this.execution = execution;
    this.schema = schema;
  }

  final Execution execution() {
    return execution;
  }

  /** Types of the columns that it gives. */
  public final List<FieldType> schema() {
    return schema;
  }

  /**
   * The next rows, perhaps none. Not to be called again after a batch whose end is not {@link
   * Batch.End#MORE}, or that has a failure.
   *
   * @param rows to read at most, for executors that pass on what they read
   */
  public final Batch next(int rows) {
    long start = execution.clock().monotonicNanos();
    Batch batch = produce(rows);
    nanos += execution.clock().monotonicNanos() - start;
    produced += batch.size();
    iterations++;
    return batch;
  }

  abstract Batch produce(int rows);

  /** Time spent here and in the executors below. */
  public final long nanos() {
    return nanos;
  }

  /** Rows given so far. */
  public final long produced() {
    return produced;
  }

  /** Batches given so far. */
  public final long iterations() {
    return iterations;
  }
}
