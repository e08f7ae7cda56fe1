package io.rutile.store.peer.leadership;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.liveness.LivenessView;

/**
 * The support epoch that the lease of a follower's last leader depends on; see {@link LeaseKeeper}.
 * Without an epoch, the lease may depend on the follower's full vote embargo, as the leases of TiKV
 * and of earlier releases do. Owned by: store loop.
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
   * Whether the leader has stepped down, as this vote request of its own shows. The entry of its
   * term proves that the request is not a late one from before it was elected.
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
