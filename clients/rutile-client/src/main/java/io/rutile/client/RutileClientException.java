package io.rutile.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The base of the client's exceptions. The client has already retried whatever was safe to retry,
 * and the subclass says what is known about the outcome.
 *
 * <p>This class itself is thrown when a thread is interrupted while it waits for a read, or for a
 * commit that has sent no write yet and now never will. The thread's interrupt status is then set.
 */
public class RutileClientException extends RuntimeException {
  private byte @Nullable [] key;

  /** Creates an exception with the given message. */
  public RutileClientException(String message) {
    super(message);
  }

  /**
   * Returns the key that caused the failure, if there is one: the key that already exists, was
   * written concurrently, stayed locked, or is not a valid counter.
   */
  public Optional<Bytes> key() {
    return Optional.ofNullable(key).map(Bytes::wrap);
  }

  final void setKey(byte @Nullable [] failedKey) {
    key = failedKey;
  }
}
