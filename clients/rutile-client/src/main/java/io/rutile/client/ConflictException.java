package io.rutile.client;

/**
 * The transaction was aborted by a write or read conflict with a concurrent one, a deadlock or an
 * expired lock. None of its writes is visible. Roll it back and start a new one, as {@link
 * Rutile#run} does.
 */
public final class ConflictException extends RutileClientException {
  /** Creates an exception with the given message. */
  public ConflictException(String message) {
    super(message);
  }
}
