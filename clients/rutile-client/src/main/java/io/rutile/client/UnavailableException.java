package io.rutile.client;

/**
 * A request timed out because PD or a region was unavailable, or a key stayed locked. The request
 * wrote nothing and can be repeated. The message says why the last attempt failed.
 */
public final class UnavailableException extends RutileClientException {
  /** Creates an exception with the given message. */
  public UnavailableException(String message) {
    super(message);
  }
}
