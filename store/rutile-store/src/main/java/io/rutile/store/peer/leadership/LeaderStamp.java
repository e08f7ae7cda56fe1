package io.rutile.store.peer.leadership;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.liveness.LivenessView;

/**
 * What a follower knows about its last leader's lease: the epoch of store liveness support that the
 * lease depends on. The leader stamps this epoch on its messages; see {@link LeaseKeeper}. If there
 * is no epoch, the lease may rely on the follower withholding its vote for a full election timeout,
 * as the leases of TiKV and of earlier releases do. Owned by: store loop.
 */
final class LeaderStamp {
  private long term;
  private long revision;
  private long peerId;
  private long storeId;
  private long epoch;

  /** Records the stamp of a leader message that the Raft node has accepted. */
  void onLeaderMessage(RaftMessage message) {
    long messageTerm = message.getMessage().getTerm();
    if (messageTerm > term || message.getSupportRevision() >= revision) {
      term = messageTerm;
      revision = message.getSupportRevision();
      peerId = message.getFromPeer().getId();
      storeId = message.getFromPeer().getStoreId();
      epoch = message.getSupportEpoch();
    }
  }

  long term() {
    return term;
  }

  long storeId() {
    return storeId;
  }

  /**
   * Whether this vote request comes from the last leader, and so shows that it has stepped down.
   * The request's log term proves that it is not a delayed request from before that leader was
   * elected.
   */
  boolean isResignedBy(Message request) {
    return request.getFrom() == peerId && request.getLogTerm() >= term;
  }

  /** Whether store liveness will notice the leader's failure. */
  boolean isWatched(LivenessView view) {
    return view.hasGranted(epoch);
  }

  /** Whether the leader's lease no longer depends on this follower. */
  boolean isWithdrawn(LivenessView view) {
    return view.hasWithdrawn(storeId, epoch);
  }
}
