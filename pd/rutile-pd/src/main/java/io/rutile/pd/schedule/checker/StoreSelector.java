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
 * Selects the store for a region's next peer, in two stages. First it finds the best-isolated
 * stores by location labels, among all that could take the peer now or soon. Then it picks the
 * emptiest of those that can take it now. If all are busy or at their limit, the region waits,
 * because a peer in a worse location would have to be moved again.
 *
 * @param labels location labels, the widest first
 * @param isolationLevel the label at which all peers must be isolated; empty for none
 * @param admits the filter for candidate stores
 */
record StoreSelector(
    Planning planning,
    RegionInfo region,
    List<String> labels,
    String isolationLevel,
    Predicate<StoreInfo> admits) {
  /**
   * The result of a selection.
   *
   * @param store the selected store, or null if none is available now
   * @param waits whether one of the best-isolated stores can take the peer soon
   * @param obstacle why no store was selected; empty if one was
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
   * Selects a store for an additional peer.
   *
   * @param others the stores to be isolated from
   */
  Choice toAdd(List<StoreInfo> others) {
    return toAdd(others, _ -> true);
  }

  /**
   * Selects a store for a replacement peer.
   *
   * @param feasible whether the operator can be built with the new peer on that store
   */
  Choice toAdd(List<StoreInfo> others, Predicate<StoreInfo> feasible) {
    return farther(others, -1, feasible);
  }

  /** Selects a store that is better isolated from the others than {@code present} is. */
  Choice toImprove(List<StoreInfo> others, StoreInfo present, Predicate<StoreInfo> feasible) {
    return intactOnly().farther(others, Locations.distinctScore(labels, others, present), feasible);
  }

  /** Excludes stores with corrupt files, which accept no snapshot in those files' ranges. */
  StoreSelector intactOnly() {
    return only(store -> store.damagedRegions().isEmpty());
  }

  StoreSelector only(Predicate<StoreInfo> stores) {
    return new StoreSelector(planning, region, labels, isolationLevel, admits.and(stores));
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

  /** The store's region score. */
  double load(StoreInfo store) {
    return Locations.load(planning.image(), store);
  }
}
