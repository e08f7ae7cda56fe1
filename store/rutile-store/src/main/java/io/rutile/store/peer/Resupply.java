package io.rutile.store.peer;

import io.rutile.raft.core.RaftException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gets the region's data anew after some that the log names is lost here: asks the leader for a
 * snapshot until one comes. A leader hands over first, since its region stands still. Owned by:
 * store loop.
 */
final class Resupply {
  private static final Logger LOG = LoggerFactory.getLogger(Resupply.class);

  private final Replica replica;
  private final LeaderHandover handover;
  private final PeerMerge merge;

  Resupply(Replica replica, LeaderHandover handover, PeerMerge merge) {
    this.merge = merge;
    this.handover = handover;
    this.replica = replica;
  }

  void want() {
    replica.onDataMissing();
    replica.wake();
    tick();
  }

  void tick() {
    if (!replica.isDataMissing() || replica.isRestoring()) {
      return;
    }
    merge.onDataMissing();
    if (replica.node().isLeader()) {
      handover.leave();
      return;
    }
    try {
      replica.node().requestSnapshot();
      replica.markDirty();
    } catch (RaftException e) {
      LOG.atDebug()
          .addKeyValue("region_id", replica.regionId())
          .addKeyValue("error", e.getMessage())
          .log("failed to request snapshot");
    }
  }
}
