package io.rutile.raft.confchange;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/** Thrown for an invalid conf change or configuration. Nothing was changed. */
public final class ConfChangeException extends RutileException {
  public ConfChangeException(String message) {
    super(ErrorCodes.RAFT_CONF_CHANGE, ErrorCategory.CALLER, message);
  }
}
