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
   * @param obstacle why there is no store; empty if there is one
   */
  record Choice(@Nullable StoreInfo store, boolean waits, String obstacle) {
    static Choice of(StoreInfo store) {
      return new Choice(store, false, "");
    }

    static Choice none(String obstacle) {
      return new Choice(null, false, obstacle);
    }

    static Choice later(String obstacle) {
      return new Choice(null, true, obstacle);
    }

    boolean isNone() {
      return store == null && !waits;
    }
  }

  /**
   * For one more peer.
   *
   * @param others stores of the peers to be far from
   */
  Choice toAdd(List<StoreInfo> others) {
    return toAdd(others, _ -> true);
  }

  /**
   * For a peer that replaces another.
   *
   * @param feasible whether the operator can be built with the new peer on that store
   */
  Choice toAdd(List<StoreInfo> others, Predicate<StoreInfo> feasible) {
    return farther(others, -1, feasible);
  }

  /** For a peer that is to be farther from the others than it is on {@code present}. */
  Choice toImprove(List<StoreInfo> others, StoreInfo present, Predicate<StoreInfo> feasible) {
    return intactOnly().farther(others, Locations.distinctScore(labels, others, present), feasible);
  }

  /** Leaves out stores with corrupt files, which accept no snapshot in those files' ranges. */
  PeerPlaces intactOnly() {
    return only(store -> store.damagedRegions().isEmpty());
  }

  PeerPlaces only(Predicate<StoreInfo> stores) {
    return new PeerPlaces(planning, region, labels, isolationLevel, admits.and(stores));
  }

  /** Whether the store's labels allow a peer there, given those on the other stores. */
  private boolean allows(List<StoreInfo> others, StoreInfo store) {
    Predicate<StoreInfo> dryRun = planning.dryRun();
    return (dryRun == null || dryRun.test(store))
        && admits.test(store)
        && Locations.isIsolated(labels, isolationLevel, others, store);
  }

  private Choice farther(List<StoreInfo> others, double than, Predicate<StoreInfo> feasible) {
    List<StoreInfo> best = new ArrayList<>();
    double farthest = than;
    String obstacle = "no store without a replica of the region matches its placement rule";
    for (StoreInfo store : planning.image().liveStores()) {
      if (region.peerOnStore(store.id()) != null || !allows(others, store)) {
        continue;
      }
      String unfit = StoreFilters.lastingPeerTarget(planning, store);
      if (unfit != null) {
        obstacle = on(store, unfit);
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
    return best.isEmpty() ? Choice.none(obstacle) : emptiest(best, feasible);
  }

  private Choice emptiest(List<StoreInfo> stores, Predicate<StoreInfo> feasible) {
    StoreInfo emptiest = null;
    String obstacle = "";
    for (StoreInfo store : stores) {
      String unfit = StoreFilters.peerTarget(planning, store);
      if (unfit != null) {
        obstacle = on(store, unfit);
      } else if (emptiest == null || load(store) < load(emptiest)) {
        if (feasible.test(store)) {
          emptiest = store;
        } else {
          obstacle = on(store, "neither it nor a remaining voter may become leader");
        }
      }
    }
    return emptiest == null ? Choice.later(obstacle) : Choice.of(emptiest);
  }

  private static String on(StoreInfo store, String obstacle) {
    return "store " + store.id() + " cannot take the replica: " + obstacle;
  }

  /** How full a store is. */
  double load(StoreInfo store) {
    return Locations.load(planning.image(), store);
  }
}
