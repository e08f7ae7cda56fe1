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
   * Whether a {@code MsgTimeoutNow} that was sent may still take effect. Its recipient can then be
   * elected at once, so the lease is unsafe.
   */
  boolean timeoutNowOutstanding;

  /** The last index when {@code MsgTimeoutNow} was last sent, or 0. */
  long timeoutNowIndex;

  /** The log may hold an unapplied conf change up to this index. */
  long pendingConfIndex;

  long uncommittedBytes;

  /**
   * The sequence number of the last heartbeat round, that is, broadcast of heartbeats. A quorum's
   * acknowledgment of a round proves that no newer leader had been elected when it was sent.
   */
  long lastRound;

  /** The last round that a quorum has acknowledged. */
  long confirmedRound;

  /** Whether heartbeats must be broadcast with the next Ready. */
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
