package io.rutile.coprocessor.eval;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/**
 * An invalid or unsupported plan. It is rejected with {@code other_error}, usually before any row
 * is read.
 */
public final class PlanException extends RutileException {
  private static final long serialVersionUID = 1;

  public PlanException(String message) {
    super("KV:Coprocessor:Unknown", ErrorCategory.CALLER, message);
  }
}
