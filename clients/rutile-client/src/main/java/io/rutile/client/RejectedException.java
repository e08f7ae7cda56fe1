package io.rutile.client;

/**
 * The cluster or the client rejected the request, and would reject a retry too. For example, a key
 * or value is too large, a keyspace does not exist, or the stores do not support TTLs.
 */
public final class RejectedException extends RutileClientException {
  /** Creates an exception with the given message. */
  public RejectedException(String message) {
    super(message);
  }
}
