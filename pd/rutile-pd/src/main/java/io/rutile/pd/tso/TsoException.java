package io.rutile.pd.tso;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A timestamp cannot be allocated now, or the request is invalid. */
public final class TsoException extends RutileException {
  TsoException(ErrorCategory category, String message) {
    super("PD:tso:ErrGenerateTimestamp", category, message);
  }
}
