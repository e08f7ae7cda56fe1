package io.rutile.engine.api;

/**
 * A {@linkplain CacheOnlyReads cache-only read} was abandoned. It says nothing about the data: the
 * caller repeats the read on a thread that may block.
 */
public final class IncompleteReadException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public IncompleteReadException() {
    super("the read needs disk I/O or exceeds its work budget", null, false, false);
  }
}
