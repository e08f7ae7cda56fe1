package io.rutile.store.peer;

import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.store.region.ReadView;

/**
 * Shows the peer as it is to readers, who do not visit the store loop. Owned by: store loop; what
 * it publishes is for any thread.
 */
final class ReaderView {
  private final Replica replica;
  private final Leadership leadership;
  private final AdminQueue admin;
  private long leader;
  private boolean rangeChanging;

  ReaderView(Replica replica, Leadership leadership, AdminQueue admin) {
    this.replica = replica;
    this.leadership = leadership;
    this.admin = admin;
  }

  private boolean isRangeChanging() {
    return replica.state() == PeerState.Merging || admin.versionChanging();
  }

  /** Whether another peer leads than readers were shown. */
  boolean hasOldLeader() {
    return leader != replica.node().leaderId();
  }

  /** Whether readers were shown a range that is changing as one that is not, or the reverse. */
  boolean hasOldRange() {
    return rangeChanging != isRangeChanging();
  }

  /** Shows the peer as it is now; nothing of it while its data is being replaced. */
  void publish() {
    leader = replica.node().leaderId();
    rangeChanging = isRangeChanging();
    var image = replica.image();
    if (!image.initialized() || replica.isInstalling()) {
      return;
    }
    replica
        .handle()
        .publish(
            new ReadView(
                image,
                leadership.leading(),
                rangeChanging,
                replica.node().term(),
                leader,
                replica.appliedTerm(),
                leadership.maxTsSynced(),
                image.region().getIsInFlashback() ? image.region().getFlashbackStartTs() : 0,
                leadership.lease(),
                replica.safeTs()));
  }
}
