package io.rutile.client;

/**
 * The base of the client's exceptions. The client has already retried whatever was safe to retry,
 * and the subclass says what is known about the outcome.
 *
 * <p>This class itself is thrown when a thread is interrupted while it waits for a read. The
 * thread's interrupt status is then set.
 */
public class RutileClientException extends RuntimeException {
  /** Creates an exception with a message for a person. */
  public RutileClientException(String message) {
    super(message);
  }
}
