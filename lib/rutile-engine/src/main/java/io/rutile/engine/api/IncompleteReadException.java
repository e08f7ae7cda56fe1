package io.rutile.engine.api;

/**
 * A {@linkplain CacheOnlyReads cache-only} or budgeted read was abandoned. It says nothing about
 * the data: the caller repeats the read where it may block and take long.
 */
public final class IncompleteReadException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public IncompleteReadException() {
    super("the read needs disk I/O or exceeds its work budget", null, false, false);
  }
}
