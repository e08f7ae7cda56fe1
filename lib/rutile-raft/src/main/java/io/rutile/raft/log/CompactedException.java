package io.rutile.raft.log;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/**
 * Thrown by {@link RaftStorage} for an index that has been compacted. That is routine, so it has no
 * stack trace.
 */
public final class CompactedException extends RutileException {
  public CompactedException(String message) {
    super(ErrorCodes.RAFT_STORE, ErrorCategory.RETRY_ELSEWHERE, message);
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
