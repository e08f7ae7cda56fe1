package io.rutile.profiler;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/**
 * A profile could not be taken, for example because another one is running or this platform has no
 * profiler.
 */
public final class ProfilerException extends RutileException {
  private static final long serialVersionUID = 1;
  private static final String CODE = "KV:Server:Profiler";

  private ProfilerException(ErrorCategory category, String message) {
    super(CODE, category, message);
  }

  private ProfilerException(String message, Throwable cause) {
    super(CODE, ErrorCategory.CALLER, message, cause);
  }

  static ProfilerException alreadyRunning() {
    return new ProfilerException(
        ErrorCategory.RETRY_LATER,
        "a profile is already being collected; only one can run at a time");
  }

  static ProfilerException outOfBounds(int samplesPerSecond) {
    return new ProfilerException(
        ErrorCategory.CALLER,
        "sampling frequency "
            + samplesPerSecond
            + " is not within 1.."
            + ProfilerGuard.MAX_FREQUENCY
            + " Hz");
  }

  static ProfilerException failed(String message, Throwable cause) {
    return new ProfilerException(message + ": " + cause.getMessage(), cause);
  }
}
