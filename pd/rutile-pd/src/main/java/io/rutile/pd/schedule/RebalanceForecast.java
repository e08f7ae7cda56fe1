package io.rutile.pd.schedule;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.core.StoreScores;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorController;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.pd.schedule.schedulers.BalanceRegionScheduler;
import io.rutile.proto.pdpb.OperatorStatus;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Estimates the final size of the stores that receive data in a rebalance, to show its progress.
 * Scheduling does not depend on it. Stores that have recently exchanged replicas are expected to
 * reach equal scores, so the estimate respects zones and placement rules without reading them.
 *
 * <p>Owned by: the cluster loop. Any thread may read {@link #finalMib}.
 */
final class RebalanceForecast {
  private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** The smallest expected growth that is shown. */
  private static final long MIN_MIB = 1024;

  /** Balancing tolerates an imbalance of about this fraction. */
  private static final double MIN_RATIO = 0.01;

  private long sampledNanos;
  private volatile Map<Long, Double> finalMib = Map.of();

  RebalanceForecast(long nowNanos) {
    this.sampledNanos = nowNanos;
  }

  Map<Long, Double> finalMib() {
    return finalMib;
  }

  void tick(ClusterImage image, OperatorController operators) {
    if (image.nowNanos() - sampledNanos < SAMPLE_NANOS) {
      return;
    }
    sampledNanos = image.nowNanos();
    Map<Long, Set<Long>> groups = new HashMap<>();
    Set<Long> receivers = new HashSet<>();
    for (Operator move : operators.ended().reversed()) {
      if (sampledNanos - move.endNanos() > RECENT_NANOS) {
        break;
      }
      if (move.status() == OperatorStatus.SUCCESS
          && move.description().equals(BalanceRegionScheduler.OPERATOR_DESCRIPTION)
          && move.steps().getFirst() instanceof OperatorStep.AddLearner add
          && move.steps().getLast() instanceof OperatorStep.RemovePeer remove) {
        receivers.add(add.store());
        union(groups, add.store(), remove.store());
      }
    }
    Map<Long, Double> sizes = new HashMap<>();
    groups.values().stream().distinct().forEach(group -> equalizeScores(image, group, sizes));
    sizes.keySet().retainAll(receivers);
    finalMib = sizes;
  }

  private static void union(Map<Long, Set<Long>> groups, long a, long b) {
    Set<Long> group = groups.computeIfAbsent(a, _ -> new HashSet<>(Set.of(a)));
    if (!group.contains(b)) {
      group.addAll(groups.getOrDefault(b, Set.of(b)));
      group.forEach(store -> groups.put(store, group));
    }
  }

  private static void equalizeScores(ClusterImage image, Set<Long> group, Map<Long, Double> sizes) {
    List<StoreInfo> stores =
        image.liveStores().stream().filter(store -> group.contains(store.id())).toList();
    double score =
        stores.stream()
                .mapToDouble(store -> image.regions().onStore(store.id()).regionSizeMib())
                .sum()
            / stores.stream().mapToDouble(store -> mibPerScore(image, store)).sum();
    for (StoreInfo store : stores) {
      double size = score * mibPerScore(image, store);
      if (size - image.regions().onStore(store.id()).regionSizeMib()
          >= Math.max(MIN_MIB, size * MIN_RATIO)) {
        sizes.put(store.id(), size);
      }
    }
  }

  /** The MiB of data per unit of region score. Using the slope excludes the low-space penalty. */
  private static double mibPerScore(ClusterImage image, StoreInfo store) {
    StoreRegions regions = image.regions().onStore(store.id());
    ScheduleConfig config = image.config().schedule();
    return 1
        / (StoreScores.regionScore(store, regions, config, 1)
            - StoreScores.regionScore(store, regions, config, 0));
  }
}
