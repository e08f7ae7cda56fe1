package io.rutile.pd.schedule;

import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.schedule.checker.CheckerKind;
import io.rutile.pd.schedule.checker.ReplicaChecker;
import io.rutile.pd.schedule.checker.RuleChecker;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.pd.schedule.schedulers.BalanceRegionScheduler;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects long-running work on a store that makes no progress: removing the store, replacing its
 * replicas, evicting its leaders or filling it. To find the cause, it takes one of the regions
 * still to be moved, and examines its running operator or runs the checker on it.
 *
 * <p>Owned by: the cluster loop. Any thread may read {@link #current}.
 */
public final class StallDetector {
  private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long STALL_NANOS = TimeUnit.MINUTES.toNanos(3);

  /** The kinds of long-running work on a store. */
  public enum Work {
    REMOVAL,
    REPAIR,
    EVICTION,
    FILLING
  }

  /** Work that has not advanced for some minutes. */
  public record Stall(Work work, long storeId, String reason) {}

  private record Key(Work work, long storeId) {}

  private record Sample(long remaining, long advancedNanos) {}

  private final SchedulingCoordinator coordinator;
  private Map<Key, Sample> samples = Map.of();
  private long sampledNanos;
  private volatile List<Stall> current = List.of();

  StallDetector(SchedulingCoordinator coordinator, long nowNanos) {
    this.coordinator = coordinator;
    this.sampledNanos = nowNanos;
  }

  public List<Stall> current() {
    return current;
  }

  void tick(ClusterImage image) {
    if (image.nowNanos() - sampledNanos < SAMPLE_NANOS) {
      return;
    }
    sampledNanos = image.nowNanos();
    Round round = new Round(coordinator.planning(image));
    image.liveStores().forEach(round::checkStore);
    samples = round.next;
    current = List.copyOf(round.stalls);
  }

  /** One pass over all stores. */
  private final class Round {
    private final Planning planning;
    private final ClusterImage image;
    private final Map<Key, Sample> next = new HashMap<>();
    private final List<Stall> stalls = new ArrayList<>();

    Round(Planning planning) {
      this.planning = planning;
      this.image = planning.image();
    }

    void checkStore(StoreInfo store) {
      StoreRegions regions = image.regions().onStore(store.id());
      if (store.isRemoving() || image.isDown(store)) {
        if (regions.regionCount() > 0) {
          Work work = store.isRemoving() ? Work.REMOVAL : Work.REPAIR;
          track(
              work,
              store,
              regions.regionCount(),
              () -> replicaStallReason(store, anyRegion(regions)));
        }
        return;
      }
      if (store.isPreparing()) {
        track(Work.FILLING, store, -regions.regionCount(), () -> fillingStallReason(store));
      }
      List<RegionInfo> leaders = leadersToEvict(store, regions);
      if (!leaders.isEmpty()) {
        track(
            Work.EVICTION,
            store,
            leaders.size(),
            () -> leaderStallReason(store, leaders.getFirst()));
      }
    }

    private void track(
        Work work, StoreInfo store, long remaining, Supplier<@Nullable String> reason) {
      Key key = new Key(work, store.id());
      Sample last = samples.get(key);
      long advanced =
          last == null || remaining < last.remaining ? sampledNanos : last.advancedNanos;
      next.put(key, new Sample(remaining, advanced));
      if (sampledNanos - advanced >= STALL_NANOS) {
        String cause = coordinator.isHalted(image) ? "scheduling is halted" : reason.get();
        if (cause != null) {
          stalls.add(new Stall(work, store.id(), cause));
        }
      }
    }

    private RegionInfo anyRegion(StoreRegions regions) {
      long id =
          Stream.of(regions.followers(), regions.leaders(), regions.learners())
              .filter(ids -> ids.size() > 0)
              .findFirst()
              .orElseThrow()
              .keyAt(0);
      return Objects.requireNonNull(image.regions().region(id));
    }

    private List<RegionInfo> leadersToEvict(StoreInfo store, StoreRegions regions) {
      List<RegionInfo> leaders = new ArrayList<>();
      if (planning.rejectingLeaders().contains(store.id())
          && !store.isDisconnected(image.nowNanos())) {
        List<SchedulerRun> runs = coordinator.runs();
        regions
            .leaders()
            .forEach((id, _) -> {
              RegionInfo region = Objects.requireNonNull(image.regions().region(id));
              if (runs.stream().anyMatch(run -> run.scheduler().evicts(store, region))) {
                leaders.add(region);
              }
            });
      }
      return leaders;
    }

    private String replicaStallReason(StoreInfo store, RegionInfo region) {
      Peer leader = region.leader();
      if (leader == null || image.isLost(region, leader)) {
        return regionReason(region, "it has no leader, and may have lost its majority");
      }
      Operator running = planning.operators().operator(region.id());
      if (running != null) {
        return waitingReason(region, running);
      }
      if (coordinator.isPaused(
          planning.usesPlacementRules() ? CheckerKind.RULE : CheckerKind.REPLICA)) {
        return "the " + (planning.usesPlacementRules() ? "rule" : "replica") + " checker is paused";
      }
      Proposal proposal =
          planning.usesPlacementRules()
              ? RuleChecker.check(planning, region)
              : ReplicaChecker.check(planning, region);
      if (proposal.blocked()) {
        return regionReason(region, proposal.reason());
      }
      if (!proposal.isEmpty()) {
        String rejection =
            planning.operators().rejectionReason(image, proposal.groups().getFirst().getFirst());
        return regionReason(region, rejection == null ? "its operators keep failing" : rejection);
      }
      if (store.isRemoving() && !planning.schedule().enableReplaceOfflineReplica()) {
        return "enable-replace-offline-replica is off";
      }
      if (!store.isRemoving()) {
        return planning.schedule().enableRemoveDownReplica()
            ? regionReason(region, "its leader does not report the peer as down yet")
            : "enable-remove-down-replica is off";
      }
      return regionReason(region, "its extra peer is kept until all others are healthy");
    }

    private String leaderStallReason(StoreInfo store, RegionInfo region) {
      Operator running = planning.operators().operator(region.id());
      if (running != null) {
        return waitingReason(region, running);
      }
      for (SchedulerRun run : coordinator.runs()) {
        if (run.scheduler().evicts(store, region) && run.isPaused(image.nowNanos())) {
          return run.name() + " is paused";
        }
      }
      List<String> reasons = new ArrayList<>();
      for (Peer voter : region.voters()) {
        StoreInfo other = image.store(voter.getStoreId());
        if (other != null && other.id() != store.id()) {
          String filterReason = StoreFilters.leaderTarget(planning, other);
          reasons.add(
              "store "
                  + other.id()
                  + " cannot lead: "
                  + (filterReason == null
                      ? "its peer lags, is corrupt or is barred by a rule"
                      : filterReason));
        }
      }
      return regionReason(
          region, reasons.isEmpty() ? "it has no other voter" : String.join("; ", reasons));
    }

    /**
     * Returns why a new store is not being filled, or null if nothing blocks it. An unblocked store
     * can still stop growing, because labels or weights may give it less than an even share.
     */
    private @Nullable String fillingStallReason(StoreInfo store) {
      SchedulerRun run = coordinator.run(BalanceRegionScheduler.NAME);
      if (run == null || run.isPaused(image.nowNanos())) {
        return BalanceRegionScheduler.NAME + (run == null ? " has been removed" : " is paused");
      }
      return planning.schedule().regionScheduleLimit() == 0
          ? "region-schedule-limit is 0"
          : StoreFilters.peerTargetIgnoringLimit(planning, store);
    }
  }

  private static String waitingReason(RegionInfo region, Operator operator) {
    return regionReason(region, "its operator is waiting to " + operator.currentStep());
  }

  private static String regionReason(RegionInfo region, String reason) {
    return "region " + region.id() + ": " + reason;
  }
}
