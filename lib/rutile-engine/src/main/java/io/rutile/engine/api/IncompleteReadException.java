package io.rutile.engine.api;

/**
 * A {@linkplain CacheOnlyReads cache-only} or budgeted read was abandoned. This is not a data
 * error: the caller retries the read on a thread that may block and run for long.
 */
public final class IncompleteReadException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public IncompleteReadException() {
    super("the read needs disk I/O or exceeds its work budget", null, false, false);
  }
}
