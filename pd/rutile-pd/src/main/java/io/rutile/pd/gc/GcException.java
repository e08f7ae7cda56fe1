package io.rutile.pd.gc;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** An invalid update of a safe point or barrier. Nothing was changed. */
public final class GcException extends RutileException {
  GcException(String code, String message) {
    super("PD:gc:" + code, ErrorCategory.CALLER, message);
  }
}
