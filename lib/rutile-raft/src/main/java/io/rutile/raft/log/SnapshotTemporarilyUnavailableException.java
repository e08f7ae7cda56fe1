package io.rutile.raft.log;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/**
 * Thrown by {@link RaftStorage} while a snapshot is being built. That is routine, so it has no
 * stack trace.
 */
public final class SnapshotTemporarilyUnavailableException extends RutileException {
  public SnapshotTemporarilyUnavailableException(String message) {
    super(ErrorCodes.RAFT_STORE, ErrorCategory.RETRY_LATER, message);
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
