package io.rutile.raft.core;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/**
 * Thrown for an invalid config, or a request that the node cannot serve now. Its state is
 * unchanged.
 */
public final class RaftException extends RutileException {
  private RaftException(String code, ErrorCategory category, String message) {
    super(code, category, message);
  }

  static RaftException requestSnapshotDropped(String reason) {
    return new RaftException(
        ErrorCodes.RAFT_REQUEST_SNAPSHOT_DROPPED,
        ErrorCategory.RETRY_LATER,
        "snapshot request dropped: " + reason);
  }

  static RaftException config(String reason) {
    return new RaftException(ErrorCodes.RAFT_CONFIG_INVALID, ErrorCategory.CALLER, reason);
  }
}
