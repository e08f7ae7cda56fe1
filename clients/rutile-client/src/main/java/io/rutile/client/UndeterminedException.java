package io.rutile.client;

/**
 * A commit or a raw write may or may not have taken effect: it was sent, and no response came
 * before the timeout or an interrupt. A transaction is still all or nothing.
 *
 * <p>Repeating the work blindly could apply it twice, so {@link Rutile#run} does not. To make a
 * transaction safe to repeat, have it {@linkplain Transaction#insert insert} a key that identifies
 * the request: the repetition then fails with {@link KeyExistsException} if the first one
 * committed.
 */
public final class UndeterminedException extends RutileClientException {
  /** Creates an exception with a message for a person. */
  public UndeterminedException(String message) {
    super(message);
  }
}
