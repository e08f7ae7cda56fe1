package io.rutile.pd.access;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/** A policy change that is invalid, or that would lock the cluster or its operator out. */
public final class AccessException extends RutileException {
  public AccessException(String message) {
    super(ErrorCodes.SERVER_CONFIG, ErrorCategory.CALLER, message);
  }
}
