package io.rutile.client.debug;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** Thrown when a {@link DebugClient} call fails. */
public final class DebugException extends RutileException {
  private final boolean notFound;

  DebugException(String message, boolean notFound, Throwable cause) {
    super("KV:Ctl:Refused", ErrorCategory.CALLER, message, cause);
    this.notFound = notFound;
  }

  public boolean isNotFound() {
    return notFound;
  }
}
