package io.rutile.pd.replication;

import io.rutile.pd.config.DrAutoSyncConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Who is up in the two data centres. Stores of neither, and columnar ones, do not count.
 *
 * @param primaryUp ids, in order
 * @param drUp ids, in order
 */
record SiteView(List<Long> primaryUp, int primaryDown, List<Long> drUp, int drDown) {
  static SiteView of(ClusterImage image, DrAutoSyncConfig config) {
    List<Long> primaryUp = new ArrayList<>();
    List<Long> drUp = new ArrayList<>();
    int primaryDown = 0;
    int drDown = 0;
    long patience = config.waitStoreTimeout().duration().toNanos();
    for (StoreInfo store : image.liveStores()) {
      String site = store.label(config.labelKey());
      boolean up = store.silentNanos(image.nowNanos()) < patience;
      if (store.isTiFlash() || site.isEmpty()) {
        continue;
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
    return new SiteView(primaryUp, primaryDown, drUp, drDown);
  }

  /** Whether every region surely has a living voter in both data centres. */
  boolean canSync(DrAutoSyncConfig config) {
    return primaryDown < config.primaryReplicas()
        && drDown < config.drReplicas()
        && !primaryUp.isEmpty()
        && !drUp.isEmpty();
  }

  /** Whether every region surely has a majority of its voters alive. */
  boolean hasMajority(DrAutoSyncConfig config) {
    int alive =
        Math.max(0, config.primaryReplicas() - primaryDown)
            + Math.max(0, config.drReplicas() - drDown);
    return alive * 2 > config.primaryReplicas() + config.drReplicas();
  }

  /** The stores of both. */
  List<Long> up() {
    return Stream.concat(primaryUp.stream(), drUp.stream()).toList();
  }

  /** The data centre that goes on alone: the first one, unless nothing of it is left. */
  List<Long> survivors() {
    return primaryUp.isEmpty() ? drUp : primaryUp;
  }
}
