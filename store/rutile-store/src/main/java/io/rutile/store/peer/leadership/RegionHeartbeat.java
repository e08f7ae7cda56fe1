package io.rutile.store.peer.leadership;

import io.rutile.store.pd.RegionReporter;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.log.Replica;

/** The region's heartbeats to the placement driver. Owned by: store loop. */
public final class RegionHeartbeat {
  private final Replica replica;
  private final LeaseKeeper lease;
  private final RegionReporter reporter;

  RegionHeartbeat(Replica replica, LeaseKeeper lease) {
    StoreContext store = replica.store();
    this.replica = replica;
    this.lease = lease;
    this.reporter =
        new RegionReporter(
            store.pd()::regionHeartbeat,
            replica.handle(),
            store.config().election().baseTick(),
            () -> store.config().peers().maxPeerDown(),
            storeId -> store.liveness().view().downFor(storeId, replica.host().iterationNanos()));
  }

  public RegionReporter reporter() {
    return reporter;
  }

  /** The peer begins to lead. */
  void begin() {
    reporter.onLeading(replica.store().clock().wallMillis());
    report();
  }

  /** Tells the placement driver of the region as it is; followers say nothing. */
  public void report() {
    if (!lease.isLeading()) {
      return;
    }
    reporter.report(
        replica.image().region(),
        replica.image().self(),
        replica.node().status(),
        replica.storage().firstIndex() - 1,
        replica.store().clock().wallMillis());
  }

  /**
   * Another peer has answered this leader. Reports at once when one that was pending no longer is:
   * the placement driver waits for it with its next step. Returns whether the next answer matters.
   */
  public void onHeard(long peerId) {
    if (reporter.reportedPending(peerId)
        && RegionReporter.pendingPeers(
                replica.image().region(),
                replica.node().status(),
                replica.storage().firstIndex() - 1)
            .stream()
            .noneMatch(pending -> pending.getId() == peerId)) {
      report();
    }
  }
}
