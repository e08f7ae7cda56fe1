package io.rutile.store.peer.leadership;

import io.rutile.store.pd.RegionReporter;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.log.Replica;

/** Sends a leader's region heartbeats to PD. Owned by: store loop. */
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

  void begin() {
    reporter.onBecameLeader(replica.store().clock().wallMillis());
    report();
  }

  /** Sends a heartbeat now, if the peer leads. */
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
   * Sends a heartbeat as soon as a peer is no longer pending, since PD's next operator step waits
   * for that.
   */
  public void onMessageFrom(long peerId) {
    if (reporter.wasReportedPending(peerId)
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
