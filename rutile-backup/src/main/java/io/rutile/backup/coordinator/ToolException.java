package io.rutile.backup.coordinator;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A backup or restore cannot go on; the message says why, and what to do. */
public final class ToolException extends RutileException {
  private static final long serialVersionUID = 1;

  public ToolException(String message) {
    super("KV:Backup:Refused", ErrorCategory.CALLER, message);
  }
}
