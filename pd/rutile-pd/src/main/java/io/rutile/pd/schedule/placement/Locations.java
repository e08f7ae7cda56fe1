package io.rutile.pd.schedule.placement;

import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.core.StoreScores;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;

/**
 * Computes the distance between stores from their location labels. A difference at the widest label
 * counts most, and each narrower level a hundredth as much. A store that lacks a label could be
 * anywhere, so that label adds no distance. Values are case-insensitive. Stateless.
 */
public final class Locations {
  private static final double BASE = 100;

  private Locations() {}

  /** The sum of the distances from {@code store} to each of {@code others}. */
  public static double distinctScore(List<String> labels, List<StoreInfo> others, StoreInfo store) {
    double score = 0;
    for (StoreInfo other : others) {
      score += other.id() == store.id() ? 0 : distance(labels, store, other);
    }
    return score;
  }

  /** The distance between two stores; the wider their first differing label, the greater it is. */
  public static double distance(List<String> labels, StoreInfo a, StoreInfo b) {
    for (int i = 0; i < labels.size(); i++) {
      String valueA = a.label(labels.get(i));
      String valueB = b.label(labels.get(i));
      if (!valueA.isEmpty() && !valueB.isEmpty() && !valueA.equalsIgnoreCase(valueB)) {
        return Math.pow(BASE, labels.size() - i - 1.0);
      }
    }
    return 0;
  }

  /**
   * Whether {@code store} is in a different location from all {@code others}. A location is the
   * path of labels down to the isolation level: rack 1 of one zone is not rack 1 of another.
   */
  public static boolean isIsolated(
      List<String> labels, String isolationLevel, List<StoreInfo> others, StoreInfo store) {
    if (isolationLevel.isEmpty() || labels.isEmpty()) {
      return true;
    }
    List<String> path = labels.subList(0, Math.max(0, labels.indexOf(isolationLevel)) + 1);
    return others.stream()
        .allMatch(other ->
            other.id() == store.id()
                || path.stream()
                    .anyMatch(label -> !other.label(label).equalsIgnoreCase(store.label(label))));
  }

  /** Whether all of the region's stores differ at the widest label, which no move can improve. */
  public static boolean isSpreadOut(List<String> labels, ClusterImage image, RegionInfo region) {
    List<StoreInfo> stores = storesOf(image, region, 0);
    List<String> widest = labels.subList(0, 1);
    for (int i = 0; i < stores.size(); i++) {
      for (int j = 0; j < i; j++) {
        if (distance(widest, stores.get(i), stores.get(j)) == 0) {
          return false;
        }
      }
    }
    return true;
  }

  /** Stores of the region's peers, without the one on {@code except}. */
  public static List<StoreInfo> storesOf(ClusterImage image, RegionInfo region, long except) {
    List<StoreInfo> stores = new ArrayList<>();
    for (Peer peer : region.peers()) {
      StoreInfo store = image.store(peer.getStoreId());
      if (store != null && store.id() != except) {
        stores.add(store);
      }
    }
    return stores;
  }

  /** The store's region score, which breaks ties between equally good locations. */
  public static double load(ClusterImage image, StoreInfo store) {
    StoreRegions regions = image.regions().onStore(store.id());
    return StoreScores.regionScore(store, regions, image.config().schedule(), 0);
  }
}
