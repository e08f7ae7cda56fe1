package io.rutile.raft.log;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/** Thrown by {@link RaftStorage} for an index beyond the last. Has no stack trace. */
public final class UnavailableException extends RutileException {
  public UnavailableException(String message) {
    super(ErrorCodes.RAFT_STORE, ErrorCategory.RETRY_LATER, message);
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
