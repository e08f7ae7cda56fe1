package io.rutile.client;

/**
 * Rows under a {@link Watch} changed in a way that it cannot deliver. Read them again at a new
 * timestamp, and watch from there; the old watch's checkpoint is of no use.
 */
public final class MissedChangesException extends RutileClientException {
  /** Creates an exception with the given message. */
  public MissedChangesException(String message) {
    super(message);
  }
}
