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
 * @param filter the filter for candidate stores
 */
record StoreSelector(
    Planning planning,
    RegionInfo region,
    List<String> labels,
    String isolationLevel,
    Predicate<StoreInfo> filter) {
  /**
   * The result of a selection.
   *
   * @param store the selected store, or null if none is available now
   * @param retryable whether one of the best-isolated stores can take the peer soon
   * @param reason why no store was selected; empty if one was
   */
  record Choice(@Nullable StoreInfo store, boolean retryable, String reason) {
    static Choice of(StoreInfo store) {
      return new Choice(store, false, "");
    }

    static Choice none(String reason) {
      return new Choice(null, false, reason);
    }

    static Choice retryLater(String reason) {
      return new Choice(null, true, reason);
    }

    boolean isNone() {
      return store == null && !retryable;
    }
  }

  /** Selects a store for an additional peer, which is to be isolated from {@code others}. */
  Choice selectToAdd(List<StoreInfo> others) {
    return selectToAdd(others, _ -> true);
  }

  /**
   * Selects a store for a replacement peer.
   *
   * @param feasible whether the operator can be built with the new peer on that store
   */
  Choice selectToAdd(List<StoreInfo> others, Predicate<StoreInfo> feasible) {
    return selectBestIsolated(others, -1, feasible);
  }

  /** Selects a store that is better isolated from the others than {@code current} is. */
  Choice selectToImprove(List<StoreInfo> others, StoreInfo current, Predicate<StoreInfo> feasible) {
    return withoutCorruptStores()
        .selectBestIsolated(others, Locations.distinctScore(labels, others, current), feasible);
  }

  /** Excludes stores with corrupt files, which accept no snapshot in those files' ranges. */
  StoreSelector withoutCorruptStores() {
    return withFilter(store -> store.corruptRegions().isEmpty());
  }

  StoreSelector withFilter(Predicate<StoreInfo> stores) {
    return new StoreSelector(planning, region, labels, isolationLevel, filter.and(stores));
  }

  /** Whether the store passes the filters, and is sufficiently isolated from {@code others}. */
  private boolean allows(List<StoreInfo> others, StoreInfo store) {
    Predicate<StoreInfo> dryRunTargets = planning.dryRunTargets();
    return (dryRunTargets == null || dryRunTargets.test(store))
        && filter.test(store)
        && Locations.isIsolated(labels, isolationLevel, others, store);
  }

  private Choice selectBestIsolated(
      List<StoreInfo> others, double minScore, Predicate<StoreInfo> feasible) {
    List<StoreInfo> best = new ArrayList<>();
    double bestScore = minScore;
    String reason = "no store without a replica of the region matches its placement rule";
    for (StoreInfo store : planning.image().liveStores()) {
      if (region.peerOnStore(store.id()) != null || !allows(others, store)) {
        continue;
      }
      String filterReason = StoreFilters.permanentPeerTarget(planning, store);
      if (filterReason != null) {
        reason = storeReason(store, filterReason);
        continue;
      }
      double score = Locations.distinctScore(labels, others, store);
      if (score > bestScore) {
        best.clear();
        bestScore = score;
      }
      if (score == bestScore && score > minScore) {
        best.add(store);
      }
    }
    return best.isEmpty() ? Choice.none(reason) : selectEmptiest(best, feasible);
  }

  private Choice selectEmptiest(List<StoreInfo> stores, Predicate<StoreInfo> feasible) {
    StoreInfo emptiest = null;
    String reason = "";
    for (StoreInfo store : stores) {
      String filterReason = StoreFilters.peerTarget(planning, store);
      if (filterReason != null) {
        reason = storeReason(store, filterReason);
      } else if (emptiest == null || load(store) < load(emptiest)) {
        if (feasible.test(store)) {
          emptiest = store;
        } else {
          reason = storeReason(store, "neither it nor a remaining voter may become leader");
        }
      }
    }
    return emptiest == null ? Choice.retryLater(reason) : Choice.of(emptiest);
  }

  private static String storeReason(StoreInfo store, String reason) {
    return "store " + store.id() + " cannot take the replica: " + reason;
  }

  /** The store's region score. */
  double load(StoreInfo store) {
    return Locations.load(planning.image(), store);
  }
}
