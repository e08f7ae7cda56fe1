package io.rutile.client;

/**
 * The data under a {@link Watch} changed in a way that the watch cannot deliver. Read the keys
 * again at a new timestamp, and watch from there; the old watch's checkpoint cannot be used.
 */
public final class MissedChangesException extends RutileClientException {
  /** Creates an exception with the given message. */
  public MissedChangesException(String message) {
    super(message);
  }
}
