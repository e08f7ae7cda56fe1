package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;

/** One call in an expression, ready to be evaluated for many rows at once. */
@FunctionalInterface
public interface Function {
  /**
   * Appends {@code rows} values to {@code result}, which is empty.
   *
   * @param arguments a column for each; constants among them stand for every row
   */
  void evaluate(EvalContext context, Column[] arguments, int rows, Column result);
}
