package io.rutile.rpc.access;

import io.grpc.Status;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/** A caller lacks a right, or the server does not know the policy yet. */
public final class AccessDeniedException extends RutileException {
  private final String reason;

  private AccessDeniedException(ErrorCategory category, String prefix, String reason) {
    super(ErrorCodes.SERVER_PERMISSION_DENIED, category, prefix + reason);
    this.reason = reason;
  }

  /**
   * Creates a permanent denial. The message starts with the gRPC status code, since HTTP and
   * batched requests have no field for it.
   */
  static AccessDeniedException denied(String reason) {
    return new AccessDeniedException(ErrorCategory.CALLER, "PERMISSION_DENIED: ", reason);
  }

  static AccessDeniedException retry(String reason) {
    return new AccessDeniedException(ErrorCategory.RETRY_LATER, "", reason);
  }

  public int httpStatus() {
    return category() == ErrorCategory.CALLER ? 403 : 503;
  }

  Status status() {
    Status code =
        category() == ErrorCategory.CALLER ? Status.PERMISSION_DENIED : Status.UNAVAILABLE;
    return code.withDescription(reason);
  }
}
