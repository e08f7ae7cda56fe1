package io.rutile.client;

/** The cluster's access rules do not allow the client's certificate to make this request. */
public final class PermissionDeniedException extends RutileClientException {
  /** Creates an exception with a message for a person. */
  public PermissionDeniedException(String message) {
    super(message);
  }
}
