package io.rutile.client;

/** The cluster's access rules do not allow the client's certificate to make this request. */
public final class PermissionDeniedException extends RutileClientException {
  /** Creates an exception with the given message. */
  public PermissionDeniedException(String message) {
    super(message);
  }
}
