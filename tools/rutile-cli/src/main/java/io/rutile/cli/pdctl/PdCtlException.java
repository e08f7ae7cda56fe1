package io.rutile.cli.pdctl;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** Thrown when a subcommand is unknown or misused, or its request to PD fails. */
public final class PdCtlException extends RutileException {
  PdCtlException(String message) {
    super("PDCTL:usage", ErrorCategory.CALLER, message);
  }
}
