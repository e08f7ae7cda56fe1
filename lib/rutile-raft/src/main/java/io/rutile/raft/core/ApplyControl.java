package io.rutile.raft.core;

/** Lets the application control when a {@link RaftNode} delivers committed entries for apply. */
public final class ApplyControl {
  private final PeerState peer;

  ApplyControl(PeerState peer) {
    this.peer = peer;
  }

  /** Holds committed entries back while the state machine is too far behind. */
  public void pauseApply(boolean paused) {
    peer.log.pauseApply(paused);
  }

  /**
   * Lets a leader apply up to this many committed entries that are not yet durable in its own log.
   * The limit is reset to 0 at the start of each term. After a crash the state machine may then be
   * ahead of the log, and the application has to restart the log after the applied index, as it
   * does after a snapshot.
   */
  public void setApplyAheadLimit(long entries) {
    if (peer.role instanceof Leader leader) {
      leader.applyAhead.setLimit(entries);
    }
  }

  /** Makes the last proposed entry a barrier, which is applied only once it is durable locally. */
  public void markBarrier() {
    if (peer.role instanceof Leader leader) {
      leader.applyAhead.addBarrier(peer.log.lastIndex(), peer.log.persisted());
    }
  }

  /** Whether a leader has yet to apply a barrier, a conf change or an entry of an earlier term. */
  public boolean hasPendingBarrier() {
    return peer.role instanceof Leader leader
        && leader.applyAhead.hasBarrierAfter(peer.log.applied());
  }
}
