package io.rutile.raft.log;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/** Thrown by {@link RaftStorage} for a compacted index. It is routine, and has no stack trace. */
public final class CompactedException extends RutileException {
  public CompactedException(String message) {
    super(ErrorCodes.RAFT_STORE, ErrorCategory.RETRY_ELSEWHERE, message);
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
