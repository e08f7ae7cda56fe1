package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.StoreFilters;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Picks a random target store for a peer. Stateless. */
final class RandomTarget {
  private RandomTarget() {}

  /** Returns a matching store that may take the region's peer from {@code source}, or 0. */
  static long of(Planning planning, RegionInfo region, long source, Predicate<StoreInfo> filter) {
    Safeguard safeguard = Safeguard.of(planning, region);
    List<Long> targets = new ArrayList<>();
    for (StoreInfo store : planning.image().liveStores()) {
      if (filter.test(store)
          && StoreFilters.peerTarget(planning, store) == null
          && safeguard.allowsMove(source, store)) {
        targets.add(store.id());
      }
    }
    return targets.isEmpty() ? 0 : targets.get(planning.random().nextInt(targets.size()));
  }
}
