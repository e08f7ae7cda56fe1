package io.rutile.pd.schedule.checker;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.placement.Locations;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.StoreFilters;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Where a region's next peer goes, in two stages. First the best place is found by the labels,
 * among all stores that could take the peer now or soon. Then the emptiest store there is taken
 * that can take it now. When none can, because they are busy or over their limit, the region waits:
 * in a worse place the peer would stand beside another one, and would have to be moved again.
 *
 * @param labels location labels, the widest first
 * @param isolationLevel the label down to which no two places may be the same, empty for none
 * @param admits stores that come into question at all
 */
record PeerPlaces(
    Planning planning,
    RegionInfo region,
    List<String> labels,
    String isolationLevel,
    Predicate<StoreInfo> admits) {
  /**
   * What was found.
   *
   * @param store null when there is none, or none yet
   * @param waits whether a store of the best place can take the peer soon
   */
  record Choice(@Nullable StoreInfo store, boolean waits) {
    static final Choice NONE = new Choice(null, false);
    static final Choice LATER = new Choice(null, true);
  }

  /**
   * For one more peer.
   *
   * @param others stores of the peers to be far from
   */
  Choice toAdd(List<StoreInfo> others) {
    return farther(others, -1);
  }

  /** For a peer that is to be farther from the others than it is on {@code present}. */
  Choice toImprove(List<StoreInfo> others, StoreInfo present) {
    return intactOnly().farther(others, Locations.distinctScore(labels, others, present));
  }

  /** Leaves out stores with corrupt files, which accept no snapshot in those files' ranges. */
  PeerPlaces intactOnly() {
    return only(store -> store.damagedRegions().isEmpty());
  }

  PeerPlaces only(Predicate<StoreInfo> stores) {
    return new PeerPlaces(planning, region, labels, isolationLevel, admits.and(stores));
  }

  /** Whether the store's labels allow a peer there, given those on the other stores. */
  boolean allows(List<StoreInfo> others, StoreInfo store) {
    return admits.test(store) && Locations.isIsolated(labels, isolationLevel, others, store);
  }

  private Choice farther(List<StoreInfo> others, double than) {
    List<StoreInfo> best = new ArrayList<>();
    double farthest = than;
    for (StoreInfo store : planning.image().liveStores()) {
      if (region.peerOnStore(store.id()) != null
          || !allows(others, store)
          || StoreFilters.lastingPeerTarget(planning, store) != null) {
        continue;
      }
      double distance = Locations.distinctScore(labels, others, store);
      if (distance > farthest) {
        best.clear();
        farthest = distance;
      }
      if (distance == farthest && distance > than) {
        best.add(store);
      }
    }
    if (best.isEmpty()) {
      return Choice.NONE;
    }
    best.removeIf(store -> StoreFilters.peerTarget(planning, store) != null);
    return best.isEmpty() ? Choice.LATER : new Choice(emptiest(best), false);
  }

  private StoreInfo emptiest(List<StoreInfo> stores) {
    StoreInfo emptiest = stores.getFirst();
    for (StoreInfo store : stores) {
      if (load(store) < load(emptiest)) {
        emptiest = store;
      }
    }
    return emptiest;
  }

  /** How full a store is. */
  double load(StoreInfo store) {
    return Locations.load(planning.image(), store);
  }
}
