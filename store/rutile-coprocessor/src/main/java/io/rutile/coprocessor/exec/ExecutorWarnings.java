package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;

/**
 * Counts an executor's warnings as TiKV does: the warnings of earlier batches are counted again
 * with every later batch, but not listed again.
 */
final class ExecutorWarnings {
  private long previousWarnings;
  private long countAtBatchStart;

  /** Call before evaluating a batch. */
  void begin(EvalContext context) {
    countAtBatchStart = context.warningCount();
  }

  /** Call after evaluating a batch. */
  void end(EvalContext context) {
    long added = context.warningCount() - countAtBatchStart;
    context.addWarningCount(previousWarnings);
    previousWarnings += added;
  }
}
