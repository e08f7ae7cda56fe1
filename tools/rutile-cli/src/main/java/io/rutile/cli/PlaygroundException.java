package io.rutile.cli;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A playground cannot run; the text says why. */
final class PlaygroundException extends RutileException {
  PlaygroundException(String message) {
    super("PLAYGROUND:start", ErrorCategory.CALLER, message);
  }
}
