package io.rutile.pd.schedule;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.checker.CheckerKind;
import io.rutile.pd.schedule.checker.CorruptPeerRepair;
import io.rutile.pd.schedule.checker.JointStateChecker;
import io.rutile.pd.schedule.checker.MergeChecker;
import io.rutile.pd.schedule.checker.ReplicaChecker;
import io.rutile.pd.schedule.checker.RuleChecker;
import io.rutile.pd.schedule.checker.SplitChecker;
import io.rutile.pd.schedule.hot.HotBuckets;
import io.rutile.pd.schedule.hot.HotPeers;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorController;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.scatter.RegionScatterer;
import io.rutile.pd.schedule.schedulers.Scheduler;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.pdpb.StoreStats;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives all scheduling from the cluster loop. It advances operators on each heartbeat, patrols the
 * regions with the checkers, and runs each scheduler at its own interval. At the start of a leader
 * term, it waits until {@linkplain RegionMapReadiness enough regions have reported}.
 *
 * <p>Owned by: the cluster loop.
 */
public final class SchedulingCoordinator implements Coordinator {
  private static final Logger LOG = LoggerFactory.getLogger(SchedulingCoordinator.class);

  /** The limit on regions queued for a priority check. The rest are left to the patrol. */
  private static final int MAX_SUSPECT_REGIONS = 4096;

  private static final int BACKLOG_CHECKS_PER_TICK = 32;

  private final OperatorController operators;
  private final LongSupplier ids;
  private final RandomGenerator random;
  private final RegionScatterer scatterer = new RegionScatterer();
  private final MergeChecker mergeChecker;
  private final Map<String, SchedulerRun> runs = new LinkedHashMap<>();
  private final Map<CheckerKind, Long> checkerPausedUntil = new EnumMap<>(CheckerKind.class);
  private final HotPeers hot = new HotPeers();
  private final HotBuckets hotBuckets = new HotBuckets();
  private final Supplier<RuleSet> rules;
  private final Supplier<RegionLabels> labels;
  private final Patrol patrol;
  private final StallDetector stalls;
  private final RebalanceForecast rebalance;
  private final Set<Long> suspectRegions = new LinkedHashSet<>();

  /**
   * Small regions that are waiting for {@code merge-schedule-limit}. The regions of a dropped table
   * are adjacent, so the patrol alone would visit them all at once, and start only a few merges in
   * each round.
   */
  private final SequencedSet<Long> mergeBacklog = new LinkedHashSet<>();

  /** Why each store's corrupt replicas are kept, as last logged. */
  private final Map<Long, String> repairBlockReasons = new HashMap<>();

  /**
   * By store ID, the result of {@link CorruptPeerRepair#firstReportedPeers} at its last heartbeat.
   */
  private final Map<Long, Map<Long, Long>> firstReportedCorruptPeers = new HashMap<>();

  private RegionMapReadiness readiness;
  private boolean recovering;
  private long nowNanos;

  /**
   * @param rules supplies the current placement rules
   * @param labels supplies the current region labels
   */
  public SchedulingCoordinator(
      OperatorController operators,
      LongSupplier ids,
      RandomGenerator random,
      Supplier<RuleSet> rules,
      Supplier<RegionLabels> labels,
      long startNanos) {
    this.operators = operators;
    this.ids = ids;
    this.random = random;
    this.rules = rules;
    this.labels = labels;
    this.readiness = new RegionMapReadiness(startNanos);
    this.nowNanos = startNanos;
    this.patrol = new Patrol(startNanos);
    this.stalls = new StallDetector(this, startNanos);
    this.rebalance = new RebalanceForecast(startNanos);
    this.mergeChecker = new MergeChecker(startNanos);
  }

  public OperatorController operators() {
    return operators;
  }

  /** Adds a scheduler, replacing any with the same name. */
  public void install(Scheduler scheduler) {
    SchedulerRun known = runs.get(scheduler.name());
    if (known != null) {
      known.replace(scheduler);
    } else {
      runs.put(scheduler.name(), new SchedulerRun(scheduler, nowNanos));
    }
  }

  public void uninstall(String name) {
    runs.remove(name);
  }

  /** Pauses the named scheduler, or {@code all}. 0 seconds resumes. An unknown name is ignored. */
  public void pause(String name, long seconds) {
    for (SchedulerRun run : runs.values()) {
      if (name.equals("all") || name.equals(run.name())) {
        run.pause(nowNanos, seconds * 1_000_000_000L);
      }
    }
  }

  public List<SchedulerRun> runs() {
    return List.copyOf(runs.values());
  }

  public @Nullable SchedulerRun run(String name) {
    return runs.get(name);
  }

  /** The long-running work on stores, such as a removal, that makes no progress. Thread-safe. */
  public List<StallDetector.Stall> stalls() {
    return stalls.current();
  }

  /** The expected final size of each store that a rebalance is filling. Thread-safe. */
  public Map<Long, Double> rebalancedMib() {
    return rebalance.finalMib();
  }

  public HotPeers hot() {
    return hot;
  }

  public HotBuckets hotBuckets() {
    return hotBuckets;
  }

  public MergeChecker mergeChecker() {
    return mergeChecker;
  }

  /** Whether scheduling is halted, by {@code halt-scheduling} or by an unsafe recovery. */
  public boolean isHalted(ClusterImage image) {
    return recovering || image.config().schedule().haltScheduling();
  }

  /** Halts scheduling for an unsafe recovery, canceling all running operators, or resumes it. */
  public void haltForRecovery(boolean halted) {
    recovering = halted;
    if (halted) {
      for (Operator operator : operators.all()) {
        operators.cancel(operator.regionId(), "unsafe recovery started", nowNanos);
      }
    }
  }

  /** Suspends scheduling until heartbeats refill the region map, as at a leader term's start. */
  public void resetReadiness() {
    readiness = new RegionMapReadiness(nowNanos);
  }

  public Planning planning(ClusterImage image) {
    Set<Long> rejectingLeaders = new HashSet<>();
    Set<Long> pinningLeaders = new HashSet<>();
    for (StoreInfo store : image.liveStores()) {
      for (SchedulerRun run : runs.values()) {
        if (run.scheduler().rejectsLeaders(store)) {
          rejectingLeaders.add(store.id());
        }
        if (run.scheduler().pinsLeaders(store)) {
          pinningLeaders.add(store.id());
        }
      }
    }
    boolean pinsHot = runs.values().stream().anyMatch(run -> run.scheduler().pinsHotRegions());
    return new Planning(
        image,
        operators,
        ids,
        random,
        rejectingLeaders,
        pinningLeaders,
        pinsHot,
        rules.get(),
        labels.get(),
        hot,
        null);
  }

  /**
   * Starts scattering a region. Returns null if it started or needs no move, or else the reason.
   *
   * @param skipStoreLimit whether stores may gain peers beyond their limit
   */
  public @Nullable String scatter(
      ClusterImage image, long regionId, String group, boolean skipStoreLimit) {
    RegionInfo region = image.regions().region(regionId);
    if (region == null) {
      return "region " + regionId + " not found";
    }
    Proposal proposal = scatterer.scatter(planning(image), region, group, skipStoreLimit);
    if (proposal.isEmpty()) {
      return proposal.reason().isEmpty() ? null : proposal.reason();
    }
    return start(image, proposal);
  }

  private @Nullable String start(ClusterImage image, Proposal proposal) {
    String rejection = null;
    for (List<Operator> group : proposal.groups()) {
      rejection = operators.add(image, group);
    }
    return rejection;
  }

  @Override
  public void onRegion(ClusterImage image, RegionInfo region) {
    readiness.onRegion(region);
    hot.report(region, image.nowNanos());
    operators.dispatch(image, region);
  }

  @Override
  public void onBuckets(Buckets buckets) {
    hotBuckets.report(buckets);
  }

  @Override
  public void onStore(ClusterImage image, StoreStats stats) {
    readiness.onStore(image, stats);
    hot.report(stats, image.regions()::region, image.nowNanos());
    StoreInfo store = image.store(stats.getStoreId());
    if (store != null && !store.corruptRegions().isEmpty() && !isHalted(image)) {
      Planning planning = planning(image);
      CorruptPeerRepair repair = new CorruptPeerRepair(planning);
      Map<Long, Long> peers =
          repair.firstReportedPeers(
              store, firstReportedCorruptPeers.getOrDefault(store.id(), Map.of()));
      firstReportedCorruptPeers.put(store.id(), peers);
      CorruptPeerRepair.Removals removals =
          repair.removals(store, peers, makeUpDisabledReason(image));
      logRepairBlocked(store.id(), removals.blockReason());
      removals.operators().forEach(removal -> start(image, Proposal.of(removal)));
      repair
          .corruptPeersOn(store)
          .forEach(corrupt -> replaceCorruptPeer(planning, corrupt.region()));
    } else {
      repairBlockReasons.remove(stats.getStoreId());
      firstReportedCorruptPeers.remove(stats.getStoreId());
    }
  }

  /** The setting or pause that keeps PD from adding missing peers, or null if there is none. */
  public @Nullable String makeUpDisabledReason(ClusterImage image) {
    boolean byRules = image.config().replication().enablePlacementRules();
    if (isPaused(byRules ? CheckerKind.RULE : CheckerKind.REPLICA)) {
      return "the " + (byRules ? "rule" : "replica") + " checker is paused";
    }
    ScheduleConfig schedule = image.config().schedule();
    if (schedule.haltScheduling()) {
      return "halt-scheduling is on";
    }
    if (!schedule.enableMakeUpReplica()) {
      return "enable-make-up-replica is off";
    }
    return schedule.replicaScheduleLimit() == 0 ? "replica-schedule-limit is 0" : null;
  }

  private void logRepairBlocked(long storeId, @Nullable String reason) {
    if (reason == null) {
      repairBlockReasons.remove(storeId);
    } else if (!reason.equals(repairBlockReasons.put(storeId, reason))) {
      LOG.atWarn()
          .addKeyValue("store_id", storeId)
          .addKeyValue("reason", reason)
          .log("keeping corrupt replicas that cannot be removed safely; fix that, or add a store");
    }
  }

  private boolean replaceCorruptPeer(Planning planning, RegionInfo region) {
    Operator replacement = new CorruptPeerRepair(planning).replacement(region);
    return replacement != null && start(planning.image(), Proposal.of(replacement)) == null;
  }

  @Override
  public void onTick(ClusterImage image) {
    nowNanos = image.nowNanos();
    operators.tick(image);
    hot.tick(nowNanos);
    mergeChecker.tick(image);
    stalls.tick(image);
    rebalance.tick(image, operators);
    if (isHalted(image) || !readiness.update(image)) {
      return;
    }
    Planning planning = planning(image);
    checkSuspectRegions(planning);
    checkMergeBacklog(planning);
    long interval = planning.schedule().patrolRegionInterval().duration().toNanos();
    patrol.onTick(nowNanos, interval, image.regions(), region -> check(planning, region));
    for (SchedulerRun run : runs.values()) {
      if (readiness.allows(run.scheduler(), planning.schedule())) {
        run.runWhenDue(planning);
      }
    }
  }

  /** Queues regions to be checked ahead of the patrol. */
  public void addSuspectRegions(Collection<Long> regionIds) {
    for (long id : regionIds) {
      if (suspectRegions.size() < MAX_SUSPECT_REGIONS) {
        suspectRegions.add(id);
      }
    }
  }

  private void checkSuspectRegions(Planning planning) {
    for (long id : suspectRegions) {
      RegionInfo region = planning.image().regions().region(id);
      if (region != null) {
        check(planning, region);
      }
    }
    suspectRegions.clear();
  }

  private void checkMergeBacklog(Planning planning) {
    for (int i = 0;
        i < BACKLOG_CHECKS_PER_TICK && !mergeBacklog.isEmpty() && isMergeAllowed(planning);
        i++) {
      RegionInfo region = planning.image().regions().region(mergeBacklog.removeFirst());
      if (region != null) {
        check(planning, region);
      }
    }
  }

  private boolean isMergeAllowed(Planning planning) {
    return operators.isAllowed(OperatorKind.MERGE, planning.schedule());
  }

  private Proposal checkMerge(Planning planning, RegionInfo region) {
    if (readiness.isAwaitingSizes()) {
      return Proposal.nothing("stores are still measuring their regions");
    }
    if (!MergeChecker.isSmall(planning.schedule(), region) || isMergeAllowed(planning)) {
      return mergeChecker.check(planning, region);
    }
    if (mergeBacklog.size() < MAX_SUSPECT_REGIONS) {
      mergeBacklog.add(region.id());
    }
    return Proposal.nothing("merge-schedule-limit is reached");
  }

  /** Runs the checkers on a region, and returns whether one proposed an operator. */
  private boolean check(Planning planning, RegionInfo region) {
    if (operators.operator(region.id()) != null || region.leader() == null) {
      return false;
    }
    if (replaceCorruptPeer(planning, region)) {
      return true;
    }
    for (CheckerKind checker : CheckerKind.values()) {
      Proposal proposal =
          isPaused(checker)
              ? Proposal.nothing("the checker is paused")
              : check(checker, planning, region);
      if (!proposal.isEmpty()) {
        start(planning.image(), proposal);
        return true;
      }
    }
    return false;
  }

  private Proposal check(CheckerKind checker, Planning planning, RegionInfo region) {
    return switch (checker) {
      case JOINT_STATE -> JointStateChecker.check(planning, region);
      case SPLIT -> SplitChecker.check(planning, region);
      case RULE ->
          planning.usesPlacementRules()
              ? RuleChecker.check(planning, region)
              : Proposal.nothing("rules are disabled");
      case REPLICA ->
          planning.usesPlacementRules()
              ? Proposal.nothing("rules are enabled")
              : ReplicaChecker.check(planning, region);
      case MERGE ->
          planning.labels().denies(region, RegionLabels.SCHEDULE)
              ? Proposal.nothing("a region label denies scheduling")
              : checkMerge(planning, region);
    };
  }

  /** Pauses a checker; 0 seconds resumes it. */
  public void pause(CheckerKind checker, long seconds) {
    checkerPausedUntil.put(checker, nowNanos + seconds * 1_000_000_000L);
  }

  public boolean isPaused(CheckerKind checker) {
    return nowNanos < checkerPausedUntil.getOrDefault(checker, nowNanos);
  }
}
