package io.rutile.raft.core;

import io.rutile.raft.readonly.ReadIndexQueue;
import io.rutile.raft.tracker.Progress;
import io.rutile.raft.tracker.Progress.SendKind;
import io.rutile.raft.tracker.ProgressTable;

/** The state of one term of leadership. */
final class Leader implements Role {
  /** The index of this term's first entry. */
  final long termStartIndex;

  final ProgressTable progress = new ProgressTable();
  final ReadIndexQueue reads = new ReadIndexQueue();
  final ApplyAhead applyAhead;

  int ticksSinceHeartbeat;
  int ticksSinceQuorumCheck;
  int ticksSinceTransfer;

  /** Target of a leadership transfer, 0 for none. */
  long transferee;

  /**
   * A {@code MsgTimeoutNow} may still take effect. It overrides the vote embargo, and so the lease.
   */
  boolean timeoutNowOutstanding;

  /** The last index when {@code MsgTimeoutNow} was last sent, or 0. */
  long timeoutNowIndex;

  /** The log may hold an unapplied conf change up to this index. */
  long pendingConfIndex;

  long uncommittedBytes;

  /** Number of the last heartbeat round; rounds prove that no newer leader had a quorum. */
  long lastRound;

  /** The last round that a quorum has acknowledged. */
  long confirmedRound;

  /** A heartbeat round is to be sent with the next Ready. */
  boolean heartbeatDue;

  /** Whether an append may be due to some follower. */
  boolean appendsDue;

  Leader(long termStartIndex) {
    this.termStartIndex = termStartIndex;
    this.applyAhead = new ApplyAhead(termStartIndex - 1);
  }

  @Override
  public RaftRole kind() {
    return RaftRole.LEADER;
  }

  void scheduleSend(Progress to, SendKind kind) {
    to.scheduleSend(kind);
    appendsDue = true;
  }

  void scheduleSendToAll(SendKind kind) {
    for (int i = 0; i < progress.size(); i++) {
      progress.at(i).scheduleSend(kind);
    }
    appendsDue = true;
  }
}
