package io.rutile.profiler;

/** A profile could not be taken: another one is running, or this platform has no profiler. */
public final class ProfilerException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private ProfilerException(String message) {
    super(message);
  }

  private ProfilerException(String message, Throwable cause) {
    super(message, cause);
  }

  static ProfilerException alreadyRunning() {
    return new ProfilerException(
        "a profile is already being collected; only one can run at a time");
  }

  static ProfilerException outOfBounds(int samplesPerSecond) {
    return new ProfilerException(
        "sampling frequency "
            + samplesPerSecond
            + " is not within 1.."
            + ProfilerGuard.MAX_FREQUENCY
            + " Hz");
  }

  static ProfilerException failed(String what, Throwable cause) {
    return new ProfilerException(what + ": " + cause.getMessage(), cause);
  }
}
