package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;

/** A prepared function call, evaluated for many rows at once. */
@FunctionalInterface
public interface Function {
  /**
   * Appends {@code rows} values to {@code result}, which is empty.
   *
   * @param arguments one column per argument. A constant column has one value for all rows
   */
  void evaluate(EvalContext context, Column[] arguments, int rows, Column result);
}
