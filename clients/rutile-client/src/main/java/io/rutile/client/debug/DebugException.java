package io.rutile.client.debug;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** Why a store did not do what a tool asked for. */
public final class DebugException extends RutileException {
  private final boolean notFound;

  DebugException(String message, boolean notFound, Throwable cause) {
    super("KV:Ctl:Refused", ErrorCategory.CALLER, message, cause);
    this.notFound = notFound;
  }

  /** Whether the store has nothing of that name. */
  public boolean isNotFound() {
    return notFound;
  }
}
