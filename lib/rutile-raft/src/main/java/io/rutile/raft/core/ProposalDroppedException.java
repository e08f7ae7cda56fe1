package io.rutile.raft.core;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;

/** Thrown when a proposal was definitely not appended. It is routine, and has no stack trace. */
public final class ProposalDroppedException extends RutileException {
  public enum Reason {
    NOT_LEADER,
    TRANSFERRING_LEADER,
    /** The uncommitted entries have reached {@code maxUncommittedSize}. */
    TOO_MUCH_UNCOMMITTED,
    /** A configuration change is in the log and not yet applied. */
    CONF_CHANGE_PENDING,
    /**
     * The configuration is joint and the change does not leave it, or the change tries to leave a
     * configuration that is not joint.
     */
    WRONG_JOINT_STATE,
    /** The change cannot be applied to the current configuration. */
    INVALID_CONF_CHANGE
  }

  private final Reason reason;

  public ProposalDroppedException(Reason reason) {
    super(
        ErrorCodes.RAFT_PROPOSAL_DROPPED, ErrorCategory.RETRY_LATER, "proposal dropped: " + reason);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }

  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
