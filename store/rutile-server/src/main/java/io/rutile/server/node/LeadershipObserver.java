package io.rutile.server.node;

import io.rutile.proto.metapb.Region;
import io.rutile.region.observe.RegionObserver;
import io.rutile.txn.storage.TxnStorage;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reports leadership changes to the transaction layer. The leader of the first region runs the
 * cluster's deadlock detector, and requests that wait for a lock in a region are failed when its
 * leadership is lost.
 *
 * <p>Splits and merges can change which region is the first.
 *
 * <p>The transaction layer is built on the store, so it is attached later by {@link #bind}, which
 * passes on the current state. Called on raftstore threads; never blocks.
 */
public final class LeadershipObserver implements RegionObserver {
  private final Set<Long> leaderRegions = new HashSet<>();

  /** The IDs of the leader regions with an empty start key; there is at most one. */
  private final Set<Long> firstRegions = new HashSet<>();

  private @Nullable TxnStorage boundStorage;

  public synchronized void bind(TxnStorage storage) {
    boundStorage = storage;
    updateDetectorRole();
  }

  @Override
  public synchronized void onRoleChange(Region region, long term, boolean leader) {
    if (leader) {
      leaderRegions.add(region.getId());
      trackFirstRegion(region);
    } else {
      onLeadershipLost(region);
    }
    updateDetectorRole();
  }

  private void trackFirstRegion(Region region) {
    if (region.getStartKey().isEmpty()) {
      firstRegions.add(region.getId());
    } else {
      firstRegions.remove(region.getId());
    }
  }

  private void onLeadershipLost(Region region) {
    firstRegions.remove(region.getId());
    TxnStorage storage = boundStorage;
    if (leaderRegions.remove(region.getId()) && storage != null) {
      storage.onRegionLost(region.getId());
    }
  }

  @Override
  public synchronized void onRegionChange(Region region) {
    if (leaderRegions.contains(region.getId())) {
      trackFirstRegion(region);
      updateDetectorRole();
    }
  }

  @Override
  public synchronized void onRegionRemoved(Region region) {
    onLeadershipLost(region);
    updateDetectorRole();
  }

  private void updateDetectorRole() {
    TxnStorage storage = boundStorage;
    if (storage != null) {
      storage.deadlockDetector().setLeader(!firstRegions.isEmpty());
    }
  }
}
