package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;

/**
 * Counts the warnings of one executor as TiKV does: those of its earlier batches count once more
 * with each batch that follows, though they are not listed again.
 */
final class OwnWarnings {
  private long given;
  private long before;

  /** The executor begins to evaluate a batch. */
  void begin(EvalContext context) {
    before = context.warningCount();
  }

  /** The executor is done with the batch. */
  void end(EvalContext context) {
    long added = context.warningCount() - before;
    context.countAgain(given);
    given += added;
  }
}
