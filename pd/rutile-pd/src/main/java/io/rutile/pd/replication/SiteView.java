package io.rutile.pd.replication;

import io.rutile.pd.config.DrAutoSyncConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stores that are up in each of the two data centers. A rebuilding store counts as down.
 * TiFlash stores and stores in neither data center are ignored.
 *
 * @param primaryUp the IDs of the primary data center's live stores, in order
 * @param drUp the IDs of the DR data center's live stores, in order
 * @param hasCorruptSite whether corruption leaves a region with no intact, working voter in one
 *     data center
 */
record SiteView(
    List<Long> primaryUp, int primaryDown, List<Long> drUp, int drDown, boolean hasCorruptSite) {
  static SiteView of(ClusterImage image, DrAutoSyncConfig config) {
    List<Long> primaryUp = new ArrayList<>();
    List<Long> drUp = new ArrayList<>();
    int primaryDown = 0;
    int drDown = 0;
    boolean hasCorruptSite = false;
    for (StoreInfo store : image.liveStores()) {
      String site = store.label(config.labelKey());
      boolean up = isUp(store, image, config);
      if (store.isTiFlash() || site.isEmpty()) {
        continue;
      }
      if (site.equals(config.primary()) || site.equals(config.dr())) {
        hasCorruptSite = hasCorruptSite || hasRegionWithoutIntactVoter(image, store, config);
      }
      if (site.equals(config.primary())) {
        primaryDown += up ? 0 : 1;
        if (up) {
          primaryUp.add(store.id());
        }
      } else if (site.equals(config.dr())) {
        drDown += up ? 0 : 1;
        if (up) {
          drUp.add(store.id());
        }
      }
    }
    return new SiteView(primaryUp, primaryDown, drUp, drDown, hasCorruptSite);
  }

  private static boolean isUp(
      @Nullable StoreInfo store, ClusterImage image, DrAutoSyncConfig config) {
    return store != null
        && !store.isRebuilding()
        && store.silentNanos(image.nowNanos()) < config.waitStoreTimeout().duration().toNanos();
  }

  private static boolean hasRegionWithoutIntactVoter(
      ClusterImage image, StoreInfo store, DrAutoSyncConfig config) {
    String labelKey = config.labelKey();
    for (long regionId : store.corruptRegions()) {
      RegionInfo region = image.regions().region(regionId);
      if (region != null
          && region.peerOnStore(store.id()) != null
          && image.intactVoters(region, labelKey, store.label(labelKey)).stream()
              .noneMatch(voter -> isUp(image.store(voter.getStoreId()), image, config))) {
        return true;
      }
    }
    return false;
  }

  /** Whether every region is guaranteed to have a live voter in both data centers. */
  boolean canSync(DrAutoSyncConfig config) {
    return primaryDown < config.primaryReplicas()
        && drDown < config.drReplicas()
        && !primaryUp.isEmpty()
        && !drUp.isEmpty();
  }

  /** Whether every region is guaranteed to have a live majority. */
  boolean hasMajority(DrAutoSyncConfig config) {
    int alive =
        Math.max(0, config.primaryReplicas() - primaryDown)
            + Math.max(0, config.drReplicas() - drDown);
    return alive * 2 > config.primaryReplicas() + config.drReplicas();
  }

  /** The live stores of both data centers. */
  List<Long> up() {
    return Stream.concat(primaryUp.stream(), drUp.stream()).toList();
  }

  /** The stores that continue alone: the primary's, unless all of them are down. */
  List<Long> survivors() {
    return primaryUp.isEmpty() ? drUp : primaryUp;
  }
}
