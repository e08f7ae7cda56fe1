package io.rutile.server.node;

import io.rutile.proto.metapb.Region;
import io.rutile.region.observe.RegionObserver;
import io.rutile.txn.storage.TxnStorage;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reports leadership changes to the transaction layer: the leader of the first region runs the
 * cluster's deadlock detector, and requests that wait in a region are answered when its leadership
 * is lost.
 *
 * <p>Splits and merges can change which region is the first.
 *
 * <p>The transaction layer is built on the store, so it is attached later by {@link #bind}, which
 * passes on the current state. Called on store loops; never blocks.
 */
public final class LeadershipObserver implements RegionObserver {
  private final Set<Long> led = new HashSet<>();

  /** The IDs of the leader regions with an empty start key; there is at most one. */
  private final Set<Long> first = new HashSet<>();

  private @Nullable TxnStorage bound;

  public synchronized void bind(TxnStorage storage) {
    bound = storage;
    updateDetectorRole();
  }

  @Override
  public synchronized void onRoleChange(Region region, long term, boolean leader) {
    if (leader) {
      led.add(region.getId());
      trackFirst(region);
    } else {
      lose(region);
    }
    updateDetectorRole();
  }

  private void trackFirst(Region region) {
    if (region.getStartKey().isEmpty()) {
      first.add(region.getId());
    } else {
      first.remove(region.getId());
    }
  }

  private void lose(Region region) {
    first.remove(region.getId());
    TxnStorage storage = bound;
    if (led.remove(region.getId()) && storage != null) {
      storage.onRegionLost(region.getId());
    }
  }

  @Override
  public synchronized void onRegionChange(Region region) {
    if (led.contains(region.getId())) {
      trackFirst(region);
      updateDetectorRole();
    }
  }

  @Override
  public synchronized void onRegionRemoved(Region region) {
    lose(region);
    updateDetectorRole();
  }

  private void updateDetectorRole() {
    TxnStorage storage = bound;
    if (storage != null) {
      storage.deadlockDetector().setLeader(!first.isEmpty());
    }
  }
}
