package io.rutile.client;

/**
 * The cluster refuses the request, and would refuse it again. For example, a key or value is too
 * large, a keyspace does not exist, or the stores do not support TTLs.
 */
public final class RejectedException extends RutileClientException {
  /** Creates an exception with the given message. */
  public RejectedException(String message) {
    super(message);
  }
}
