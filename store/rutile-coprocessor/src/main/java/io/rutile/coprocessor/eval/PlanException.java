package io.rutile.coprocessor.eval;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A plan that cannot be run: refused before any row is read, as {@code other_error}. */
public final class PlanException extends RutileException {
  private static final long serialVersionUID = 1;

  public PlanException(String message) {
    super("KV:Coprocessor:Unknown", ErrorCategory.CALLER, message);
  }
}
