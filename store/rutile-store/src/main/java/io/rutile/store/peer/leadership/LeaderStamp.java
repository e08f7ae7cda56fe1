package io.rutile.store.peer.leadership;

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
  private long storeId;
  private long epoch;

  /** Records the stamp of a leader message that the Raft node has accepted. */
  void onLeaderMessage(RaftMessage message) {
    long messageTerm = message.getMessage().getTerm();
    if (messageTerm > term || message.getSupportRevision() >= revision) {
      term = messageTerm;
      revision = message.getSupportRevision();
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

  /** Whether store liveness will notice the leader's failure. */
  boolean isWatched(LivenessView view) {
    return view.hasGranted(epoch);
  }

  /** Whether the leader's lease no longer depends on this follower. */
  boolean isWithdrawn(LivenessView view) {
    return view.hasWithdrawn(storeId, epoch);
  }
}
