package io.rutile.cli;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** Thrown when a playground cannot start. */
final class PlaygroundException extends RutileException {
  PlaygroundException(String message) {
    super("PLAYGROUND:start", ErrorCategory.CALLER, message);
  }
}
