package io.rutile.pd.recovery;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import com.google.common.collect.Maps;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.text.Texts;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.ReleasedRemnants;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.proto.raftserverpb.RegionLocalState;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates online unsafe recovery, which restores regions that have lost their majority at the
 * cost of the writes that only the lost peers had.
 *
 * <p>In each step, every live store receives a plan in its heartbeat response, executes it, and
 * reports all its peers along with the step number. Once all have reported, {@link RangeRecovery}
 * plans the next step. If any store cannot recover by key range, {@link RecoveryPlans} does so
 * instead, with TiKV's force-leader protocol. Either way, the plan is shown before the first
 * change.
 *
 * <p>Scheduling and splits are halted meanwhile. After an error or a timeout, force leaders step
 * down in a final step. No state survives a PD leader change: the administrator starts over, and
 * stores exit force leader on their own.
 *
 * <p>Guarded by its lock. Callers are virtual threads, since allocating region IDs may block.
 */
public final class UnsafeRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(UnsafeRecovery.class);
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSS");

  private static final String TIMEOUT = "Exceeds timeout";

  /** How long a store has to execute a plan before it is resent. */
  private static final long PLAN_TIMEOUT_NANOS = 60_000_000_000L;

  private static final List<RecoveryStage> FORCE_LEADER_STAGES =
      List.of(
          RecoveryStage.TOMBSTONE_TIFLASH_LEARNER,
          RecoveryStage.FORCE_LEADER_FOR_COMMIT_MERGE,
          RecoveryStage.FORCE_LEADER,
          RecoveryStage.DEMOTE_FAILED_VOTER,
          RecoveryStage.CREATE_EMPTY_REGION,
          RecoveryStage.EXIT_FORCE_LEADER);

  private final Clock clock;
  private final RecoveryCluster cluster;
  private final long leaderSinceNanos;
  private final StoppedMembers stoppedPeers;
  private final ReentrantLock lock = new ReentrantLock();
  private RecoveryStage stage = RecoveryStage.IDLE;
  private long step;
  private Set<Long> failedStores = Set.of();
  private boolean autoDetect;
  private long deadlineNanos;
  private @Nullable String failure;

  /**
   * Whether a recovery was aborted to protect the last copy of some keys. Scheduling then stays
   * halted, because a new peer on that store would destroy the copy.
   */
  private boolean haltedForLastCopy;

  /**
   * The reports received in this step. {@link #pendingStores} has the live stores yet to report.
   */
  private final Map<Long, StoreReport> reports = new TreeMap<>();

  private final Set<Long> pendingStores = new TreeSet<>();
  private final Interner<RegionLocalState> regionStates = Interners.newWeakInterner();
  private Map<Long, RecoveryPlan> plans = Map.of();
  private final Map<Long, Long> planExpiryNanos = new HashMap<>();
  private final List<RecoveryOutput> outputs = new ArrayList<>();
  private AffectedRegions affected = new AffectedRegions();

  /** Null until the first reports arrive, or if any store does not support range recovery. */
  private @Nullable RangeRecovery rangeRecovery;

  /**
   * Corrupt replicas that the administrator has been warned about, by the last dry run or by a
   * later failed run.
   */
  private final Set<String> warnedCorruptReplicas = new HashSet<>();

  private boolean dryRun;
  private @Nullable DryRun dryRunRounds;
  private boolean planShown;

  public UnsafeRecovery(Clock clock, RecoveryCluster cluster) {
    this.clock = clock;
    this.cluster = cluster;
    this.stoppedPeers = new StoppedMembers(cluster);
    this.leaderSinceNanos = clock.monotonicNanos();
  }

  /**
   * Whether splits are rejected. They are rejected during a recovery, but not during a dry run,
   * which may wait a long time for an unresponsive store.
   */
  public boolean rejectsSplits() {
    lock.lock();
    try {
      return stage.isRunning() && !dryRun;
    } finally {
      lock.unlock();
    }
  }

  /** Whether a recovery or a dry run is in progress. */
  public boolean isRunning() {
    lock.lock();
    try {
      return stage.isRunning();
    } finally {
      lock.unlock();
    }
  }

  RecoveryStage stage() {
    lock.lock();
    try {
      return stage;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Starts a recovery. The named stores become tombstones immediately, and must never return.
   *
   * @param stores the failed stores; ignored with {@code useAutoDetect}
   * @param timeoutSeconds the limit for the whole recovery
   * @param useAutoDetect whether to treat stores that are down or unknown to PD as failed
   * @throws RecoveryException if a recovery is running, a named store is unknown or alive, or a
   *     store is rebuilding
   */
  public void begin(Set<Long> stores, long timeoutSeconds, boolean useAutoDetect) {
    begin(stores, timeoutSeconds, useAutoDetect, false);
  }

  /** Like {@link #begin}, but ends after showing the plan, and changes nothing. */
  public void preview(Set<Long> stores, long timeoutSeconds, boolean useAutoDetect) {
    begin(stores, timeoutSeconds, useAutoDetect, true);
  }

  private void begin(
      Set<Long> stores, long timeoutSeconds, boolean useAutoDetect, boolean isDryRun) {
    lock.lock();
    try {
      if (stage.isRunning() && !dryRun) {
        throw RecoveryException.running();
      }
      ClusterImage image = cluster.image();
      Set<Long> lost =
          LostStores.of(image, stores, useAutoDetect, clock.monotonicNanos() - leaderSinceNanos);
      if (!isDryRun) {
        lost.forEach(cluster::bury);
        cluster.haltScheduling(true);
      }
      reset();
      dryRun = isDryRun;
      for (StoreInfo store : image.liveStores()) {
        if (!lost.contains(store.id()) && !store.meta().getPhysicallyDestroyed()) {
          pendingStores.add(store.id());
        }
      }
      failedStores = lost;
      autoDetect = useAutoDetect;
      deadlineNanos = clock.monotonicNanos() + timeoutSeconds * 1_000_000_000L;
      enter(RecoveryStage.COLLECT_REPORT, Map.of());
    } finally {
      lock.unlock();
    }
  }

  private void reset() {
    step = 0;
    failure = null;
    reports.clear();
    pendingStores.clear();
    plans = Map.of();
    planExpiryNanos.clear();
    outputs.clear();
    affected = new AffectedRegions();
    rangeRecovery = null;
    dryRunRounds = null;
    planShown = false;
  }

  /** Handles a store heartbeat, and returns the plan to send in the response, or null. */
  public @Nullable RecoveryPlan onHeartbeat(StoreHeartbeatRequest heartbeat) {
    lock.lock();
    try {
      long storeId = heartbeat.getStats().getStoreId();
      if (!stage.isRunning()) {
        return null;
      }
      checkTimeout();
      if (failedStores.contains(storeId)) {
        fail("Receive heartbeat from failed store " + storeId);
      } else if (heartbeat.hasStoreReport()
          && recordReport(storeId, heartbeat.getStoreReport())
          && pendingStores.isEmpty()) {
        advance();
      }
      if (!stage.isRunning()) {
        return null;
      }
      // Record the range that may lose writes before any store can act on the plan. If this fails,
      // the next heartbeat tries again.
      affected.recordPossibleDataLoss(cluster);
      return planFor(storeId);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns which of the reported remnants (data of removed peers) the store may delete. None are
   * released while a recovery may need them.
   */
  public ReleasedRemnants releaseRemnants(StoreHeartbeatRequest heartbeat) {
    return heartbeat.getRemnantsCount() == 0 || isRunning()
        ? ReleasedRemnants.getDefaultInstance()
        : RemnantRelease.of(cluster.image(), heartbeat, clock.monotonicNanos());
  }

  /**
   * Records a report, unless it is from another step. Returns whether it is the store's first in
   * this step.
   */
  private boolean recordReport(long storeId, StoreReport report) {
    boolean awaited = pendingStores.contains(storeId) || reports.containsKey(storeId);
    if (!awaited || report.getStep() != step) {
      LOG.atInfo()
          .addKeyValue("store_id", storeId)
          .addKeyValue("step", report.getStep())
          .log("unsafe recovery: ignoring a store report from another step");
      return false;
    }
    reports.put(storeId, withSharedRegions(report));
    return pendingStores.remove(storeId);
  }

  /**
   * Deduplicates region metadata. Most replicas report the metadata that PD's region map already
   * has, and keeping it all would take twice as much heap as that map.
   */
  StoreReport withSharedRegions(StoreReport report) {
    RegionImage regionMap = cluster.image().regions();
    StoreReport.Builder shared = report.toBuilder().clearPeerReports();
    for (PeerReport peer : report.getPeerReportsList()) {
      RegionLocalState state = peer.getRegionState();
      RegionInfo known = regionMap.region(state.getRegion().getId());
      if (known != null && known.meta().equals(state.getRegion())) {
        state = state.toBuilder().setRegion(known.meta()).build();
      }
      shared.addPeerReports(peer.toBuilder().setRegionState(regionStates.intern(state)));
    }
    return shared.build();
  }

  /** Enters the next stage that has work, once all stores have reported. */
  private void advance() {
    Map<Long, StoreReport> withoutTiFlash = Maps.filterKeys(reports, store -> !isTiFlash(store));
    boolean supportsRanges = RangeRecovery.isSupported(withoutTiFlash);
    if (stage == RecoveryStage.COLLECT_REPORT && supportsRanges) {
      rangeRecovery = new RangeRecovery(cluster, affected);
    }
    String error = failure == null ? RangeRecovery.blockingError(reports) : null;
    if (error != null) {
      fail(error);
    } else if (rangeRecovery == null) {
      advanceForceLeader();
    } else if (!supportsRanges) {
      fail("a store was downgraded");
    } else if (dryRun) {
      advanceDryRun(rangeRecovery, withoutTiFlash);
    } else {
      advance(rangeRecovery, withoutTiFlash);
    }
  }

  private void advanceDryRun(RangeRecovery recovery, Map<Long, StoreReport> withoutTiFlash) {
    RangeSurvey survey = recovery.survey(withoutTiFlash);
    if (dryRunRounds == null) {
      dryRunRounds = new DryRun(survey, clock.monotonicNanos());
    }
    if (dryRunRounds.addRoundAndCheckGracePeriod(survey, clock.monotonicNanos())) {
      enter(RecoveryStage.WAIT_FOR_REGIONS, Map.of());
    } else if (!tryEnterCheckStage(recovery, dryRunRounds.gaps(), withoutTiFlash)) {
      warnedCorruptReplicas.clear();
      warnedCorruptReplicas.addAll(
          recovery.skippedCorruptCopies(dryRunRounds.gaps(), withoutTiFlash));
      showPlan(recovery.preview(dryRunRounds.gaps(), withoutTiFlash));
      finish();
    }
  }

  private void advance(RangeRecovery recovery, Map<Long, StoreReport> withoutTiFlash) {
    RangeSurvey survey = recovery.survey(withoutTiFlash);
    stoppedPeers.add(survey);
    if (recovery.isAnyRegionInGracePeriod(survey, clock.monotonicNanos())) {
      enter(RecoveryStage.WAIT_FOR_REGIONS, Map.of());
      return;
    }
    if (tryEnterCheckStage(recovery, survey.gaps(), withoutTiFlash)) {
      return;
    }
    if (!planShown) {
      showPlan(recovery.preview(survey.gaps(), withoutTiFlash));
    }
    List<String> skippedReplicas = recovery.skippedCorruptCopies(survey.gaps(), withoutTiFlash);
    if (warnedCorruptReplicas.addAll(skippedReplicas)) {
      fail(
          "older copies would replace the corrupt ones of "
              + skippedReplicas
              + ". Copy those stores' data directories, then run it again");
      return;
    }
    RangeRecovery.Step next =
        survey.gaps().isEmpty()
            ? recovery.cleanUpTiFlash(survey, Maps.filterKeys(reports, this::isTiFlash))
            : recovery.next(survey, withoutTiFlash);
    if (next == null) {
      finish();
    } else {
      enter(next.stage(), next.plans());
    }
  }

  /** Enters the check stage if any store must verify its data first, and returns whether it did. */
  private boolean tryEnterCheckStage(
      RangeRecovery recovery, List<KeyRange> gaps, Map<Long, StoreReport> withoutTiFlash) {
    Map<Long, RecoveryPlan> checks = recovery.planChecks(gaps, withoutTiFlash);
    if (!checks.isEmpty()) {
      planShown = false; // The results of the checks may change the plan.
      enter(RecoveryStage.CHECK_COPIES, checks);
    }
    return !checks.isEmpty();
  }

  private void showPlan(List<String> lines) {
    planShown = true;
    List<String> details = new ArrayList<>(lines);
    details.add(
        lines.isEmpty()
            ? "no region has lost its majority"
            : "recent writes in these ranges may be lost, and transactions left incomplete");
    addOutput(new RecoveryOutput("Unsafe recovery plan", now(), Map.of(), details));
  }

  private void advanceForceLeader() {
    Set<Long> live = reports.keySet();
    RecoverySurvey survey =
        new RecoverySurvey(
            reports,
            id -> failedStores.contains(id) || (autoDetect && !live.contains(id)),
            this::isTiFlash);
    if (!planShown && failure == null) {
      showPlan(PlanDigest.previewForceLeader(survey, reports));
    }
    try {
      int from = Math.max(0, FORCE_LEADER_STAGES.indexOf(stage));
      if (dryRun || !tryEnterNextStage(survey, from)) {
        finish();
      }
    } catch (RecoveryException e) {
      fail(String.valueOf(e.getMessage()));
    }
  }

  private boolean isTiFlash(long storeId) {
    StoreInfo store = cluster.image().store(storeId);
    return store != null && store.isTiFlash();
  }

  /** Enters the first stage at or after {@code from} that has work. Returns false if none has. */
  private boolean tryEnterNextStage(RecoverySurvey survey, int from) {
    boolean rescanned = from == 0;
    for (int i = from; i < FORCE_LEADER_STAGES.size(); i++) {
      RecoveryStage next = FORCE_LEADER_STAGES.get(i);
      Map<Long, RecoveryPlan> nextPlans = plan(next, survey);
      if (!nextPlans.isEmpty()) {
        enter(next, nextPlans);
        return true;
      }
      if (next == RecoveryStage.DEMOTE_FAILED_VOTER && !rescanned) {
        rescanned = true;
        i = -1;
      }
    }
    return false;
  }

  private Map<Long, RecoveryPlan> plan(RecoveryStage next, RecoverySurvey survey) {
    if (failure != null && next != RecoveryStage.EXIT_FORCE_LEADER) {
      return Map.of();
    }
    return switch (next) {
      case TOMBSTONE_TIFLASH_LEARNER -> RecoveryPlans.tombstoneLearners(survey, affected);
      case FORCE_LEADER_FOR_COMMIT_MERGE ->
          RecoveryPlans.forceLeaders(survey, affected, true, failedStores);
      case FORCE_LEADER -> RecoveryPlans.forceLeaders(survey, affected, false, failedStores);
      case DEMOTE_FAILED_VOTER -> RecoveryPlans.demotions(survey, affected);
      case CREATE_EMPTY_REGION -> emptyRegions(survey);
      case EXIT_FORCE_LEADER -> RecoveryPlans.exitForceLeaders(survey);
      case IDLE,
          COLLECT_REPORT,
          WAIT_FOR_REGIONS,
          CHECK_COPIES,
          STOP_PEERS,
          CREATE_REGION,
          FINISHED,
          FAILED ->
          throw new IllegalArgumentException("no plans in stage " + next);
    };
  }

  private Map<Long, RecoveryPlan> emptyRegions(RecoverySurvey survey) {
    try {
      return RecoveryPlans.emptyRegions(
          survey, affected, RangeRecovery.newVersion(cluster, reports), cluster::newId);
    } catch (RecoveryException e) {
      // All other regions are recovered by now, but PD's region map would reject their epochs as
      // stale.
      cluster.dropRegions();
      haltedForLastCopy = survey.hasUncoveredCopy();
      throw e;
    }
  }

  private @Nullable RecoveryPlan planFor(long storeId) {
    if (!pendingStores.contains(storeId)) {
      return null;
    }
    long now = clock.monotonicNanos();
    Long expiry = planExpiryNanos.get(storeId);
    if (expiry != null && now - expiry < 0) {
      return null;
    }
    planExpiryNanos.put(storeId, now + PLAN_TIMEOUT_NANOS);
    return plans.getOrDefault(storeId, RecoveryPlan.getDefaultInstance()).toBuilder()
        .setStep(step)
        .build();
  }

  /** Enforces the timeout, even if no store sends heartbeats. */
  public void tick() {
    lock.lock();
    try {
      checkTimeout();
      if (!stage.isRunning()) {
        stoppedPeers.retryRemovals();
      }
    } finally {
      lock.unlock();
    }
  }

  private void checkTimeout() {
    if (stage.isRunning() && clock.monotonicNanos() - deadlineNanos > 0) {
      fail(TIMEOUT);
    }
  }

  private void fail(String reason) {
    if (failure == null) {
      failure = reason;
    }
    if (stage == RecoveryStage.EXIT_FORCE_LEADER || rangeRecovery != null || dryRun) {
      end(RecoveryStage.FAILED, "Unsafe recovery failed: " + failure);
      return;
    }
    deadlineNanos = clock.monotonicNanos() + 2 * PLAN_TIMEOUT_NANOS;
    enter(RecoveryStage.EXIT_FORCE_LEADER, Map.of());
  }

  private void finish() {
    if (failure != null) {
      end(RecoveryStage.FAILED, "Unsafe recovery failed: " + failure);
      return;
    }
    if (dryRun) {
      end(RecoveryStage.FINISHED, "Dry run finished, nothing was changed");
      return;
    }
    if (step > 1 && rangeRecovery == null) {
      cluster.dropRegions();
    }
    warnedCorruptReplicas.clear();
    end(RecoveryStage.FINISHED, "Unsafe recovery finished");
  }

  private void end(RecoveryStage finalStage, String info) {
    List<String> details = new ArrayList<>(dryRun ? List.of() : affected.describe());
    if (TIMEOUT.equals(failure)
        && rangeRecovery != null
        && !rangeRecovery.blockingRegions().isEmpty()) {
      details.add(
          "regions that did not stop or catch up: " + join(rangeRecovery.blockingRegions()));
    }
    if (finalStage == RecoveryStage.FAILED && !pendingStores.isEmpty()) {
      details.addAll(progress().details());
    }
    haltedForLastCopy &= finalStage == RecoveryStage.FAILED || dryRun;
    if (haltedForLastCopy) {
      details.add("scheduling stays halted until a recovery finishes or PD's leader changes");
    }
    stage = finalStage;
    reports.clear();
    plans = Map.of();
    planExpiryNanos.clear();
    addOutput(new RecoveryOutput(info, now(), Map.of(), details));
    cluster.haltScheduling(haltedForLastCopy);
  }

  private void enter(RecoveryStage next, Map<Long, RecoveryPlan> nextPlans) {
    boolean stillWaiting = stage == next && next == RecoveryStage.WAIT_FOR_REGIONS;
    stage = next;
    plans = nextPlans;
    planExpiryNanos.clear();
    pendingStores.addAll(reports.keySet());
    reports.clear();
    step++;
    if (stillWaiting) {
      return;
    }
    List<String> details = new ArrayList<>();
    if (next == RecoveryStage.COLLECT_REPORT) {
      details.add(
          failedStores.isEmpty()
              ? "auto detect mode with no specified failed stores"
              : "failed stores " + join(failedStores));
    }
    if (next == RecoveryStage.EXIT_FORCE_LEADER && failure != null) {
      details.add("triggered by error: " + failure);
    }
    addOutput(
        new RecoveryOutput(
            "Unsafe recovery enters " + next.title() + " stage",
            now(),
            PlanDigest.of(nextPlans),
            details));
  }

  private void addOutput(RecoveryOutput output) {
    outputs.add(output);
    LOG.atInfo()
        .addKeyValue("actions", output.actions())
        .addKeyValue("details", output.details())
        .log(output.info());
  }

  private String now() {
    return TIME.format(Instant.ofEpochMilli(clock.wallMillis()).atOffset(ZoneOffset.UTC));
  }

  private static String join(Set<Long> ids) {
    return new TreeSet<>(ids).stream().map(String::valueOf).collect(Collectors.joining(", "));
  }

  /** The output of every stage so far, and the stores whose reports are outstanding. */
  public List<RecoveryOutput> show() {
    lock.lock();
    try {
      if (stage == RecoveryStage.IDLE) {
        return List.of(new RecoveryOutput("No on-going recovery.", "", Map.of(), List.of()));
      }
      checkTimeout();
      List<RecoveryOutput> shown = new ArrayList<>(outputs);
      if (stage.isRunning()) {
        shown.add(progress());
      }
      return shown;
    } finally {
      lock.unlock();
    }
  }

  private RecoveryOutput progress() {
    int all = reports.size() + pendingStores.size();
    if (pendingStores.isEmpty()) {
      return new RecoveryOutput(
          Texts.format("Collected reports from all %d alive stores", all),
          now(),
          Map.of(),
          List.of());
    }
    Set<Long> dispatched = new HashSet<>(pendingStores);
    dispatched.retainAll(planExpiryNanos.keySet());
    Set<Long> undispatched = new HashSet<>(pendingStores);
    undispatched.removeAll(dispatched);
    return new RecoveryOutput(
        Texts.format("Collecting reports from alive stores(%d/%d)", reports.size(), all),
        now(),
        Map.of(),
        List.of(
            "Stores that have not dispatched plan: " + join(undispatched),
            "Stores that have reported to PD: " + join(reports.keySet()),
            "Stores that have not reported to PD: " + join(dispatched)));
  }
}
