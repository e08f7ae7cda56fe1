package io.rutile.client;

/** The {@linkplain #key key} given to {@link Transaction#insert} exists. Nothing was committed. */
public final class KeyExistsException extends RutileClientException {
  /** Creates an exception with the given message. */
  public KeyExistsException(String message) {
    super(message);
  }
}
