package io.rutile.pd.access;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/**
 * Thrown for a change to the access policy that is invalid, or that would lock out the cluster's
 * servers or its administrator.
 */
public final class AccessException extends RutileException {
  public AccessException(String message) {
    super(ErrorCodes.SERVER_CONFIG, ErrorCategory.CALLER, message);
  }
}
