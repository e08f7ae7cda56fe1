package io.rutile.pd.recovery;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreReport;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Plans the steps of one unsafe recovery with Rutile's own protocol, which recovers by key range
 * instead of by region. See {@code specs/RangeRecovery.tla}.
 *
 * <p>A gap is a key range that no working region serves. Every peer in a gap is stopped: its store
 * applies the rest of its log, removes the peer and keeps its data, which is then called a remnant.
 * Once a gap has no peers left, each of its keys gets a new region on the store with the
 * {@linkplain CopySelector best} remnant. No step deletes data, and each step depends only on the
 * latest reports, so an interrupted recovery can simply be run again.
 *
 * <p>A region that has a quorum gets a grace period to elect a leader, finish a merge or bring a
 * lagging member up to date. Replacing the region after that time is also safe, since the most
 * up-to-date log in a quorum has every acknowledged write. If a region has a quorum without its
 * lagging member, only that member is removed.
 *
 * <p>TiFlash's learners neither vote nor lead, so they take no part until {@link #cleanUpTiFlash}.
 *
 * <p>Guarded by the lock of {@link UnsafeRecovery}.
 */
final class RangeRecovery {
  /** How long a region gets to recover on its own. It exceeds the longest election timeout. */
  static final long GRACE_NANOS = 30_000_000_000L;

  /** Bounds a heartbeat response, and the work that one step gives a store. */
  static final int MAX_ACTIONS_PER_STORE = 8192;

  /**
   * Added to the highest known epoch version, because clients may have cached versions that only
   * the lost stores knew.
   */
  static final long VERSION_MARGIN = 1000;

  /** The next step for the stores to execute. A store without a plan only reports again. */
  record Step(RecoveryStage stage, Map<Long, RecoveryPlan> plans) {}

  private static final Step WAIT = new Step(RecoveryStage.WAIT_FOR_REGIONS, Map.of());

  private final RecoveryCluster cluster;
  private final AffectedRegions affected;
  private final Map<Long, Long> recoverableSinceNanos = new HashMap<>();
  private final CopySelector selector = new CopySelector();
  private Set<Long> blockingRegions = Set.of();
  private boolean stoppedPeersInLastStep;
  private Set<Long> previouslyWorking = Set.of();

  RangeRecovery(RecoveryCluster cluster, AffectedRegions affected) {
    this.cluster = cluster;
    this.affected = affected;
  }

  /**
   * Whether all these stores can recover by key range. TiKV and earlier releases support only force
   * leaders.
   */
  static boolean isSupported(Map<Long, StoreReport> reports) {
    return !reports.isEmpty() && reports.values().stream().allMatch(StoreReport::hasRanges);
  }

  /** Returns why no plan can be made from these reports, or null if one can. */
  static @Nullable String blockingError(Map<Long, StoreReport> reports) {
    for (var report : reports.entrySet()) {
      if (report.getValue().getRanges().getRecordsCorrupt()) {
        return "the metadata of store "
            + report.getKey()
            + " is corrupt. Once PD has moved what it can off that store, stop it, keep its data"
            + " directory, and list it among the failed stores";
      }
    }
    return null;
  }

  /** The regions that blocked the last step. */
  Set<Long> blockingRegions() {
    return blockingRegions;
  }

  /**
   * Whether any region is still within its grace period to recover on its own. Call once per step.
   */
  boolean isAnyRegionInGracePeriod(RangeSurvey survey, long nowNanos) {
    blockingRegions = survey.regionsInGaps();
    // Restart the grace period of a region that has just stopped working, so that time spent
    // waiting for a lagging member does not count against its election.
    previouslyWorking.stream()
        .filter(region -> !survey.working().contains(region))
        .forEach(recoverableSinceNanos::remove);
    previouslyWorking =
        survey.recoverable().stream()
            .filter(survey.working()::contains)
            .collect(Collectors.toSet());
    recoverableSinceNanos.keySet().retainAll(survey.recoverable());
    survey.recoverable().forEach(region -> recoverableSinceNanos.putIfAbsent(region, nowNanos));
    return recoverableSinceNanos.values().stream()
        .anyMatch(since -> nowNanos - since < GRACE_NANOS);
  }

  RangeSurvey survey(Map<Long, StoreReport> reports) {
    selector.onReports(reports, cluster.image());
    return new RangeSurvey(reports);
  }

  /**
   * Plans the verification reads that stores must do before the sources of the lost ranges can be
   * chosen; empty if none are needed.
   */
  Map<Long, RecoveryPlan> planChecks(List<KeyRange> gaps, Map<Long, StoreReport> reports) {
    Map<Long, RecoveryPlan.Builder> plans = new TreeMap<>();
    selector
        .requiredChecks(gaps, copies(reports))
        .forEach((store, ranges) -> {
          for (KeyRange range : ranges.stream().limit(MAX_ACTIONS_PER_STORE).toList()) {
            planFor(plans, store)
                .addChecksBuilder()
                .setStartKey(ByteString.copyFrom(range.start()))
                .setEndKey(ByteString.copyFrom(range.end()));
          }
        });
    return build(plans);
  }

  /** Describes the source of each lost range, if all its peers stopped now. */
  List<String> preview(List<KeyRange> gaps, Map<Long, StoreReport> reports) {
    return selector.choose(gaps, copies(reports)).stream().map(selector::describe).toList();
  }

  List<String> skippedCorruptCopies(List<KeyRange> gaps, Map<Long, StoreReport> reports) {
    return selector.skippedCorruptCopies(gaps, copies(reports));
  }

  private static List<RangeSource.Copy> copies(Map<Long, StoreReport> reports) {
    List<RangeSource.Copy> copies = RangeSource.remnants(reports);
    reports.forEach((store, report) -> {
      for (var peer : report.getPeerReportsList()) {
        copies.add(new RangeSource.Copy(store, new ReportedPeer(store, peer).asRemnant()));
      }
    });
    return copies;
  }

  Step next(RangeSurvey survey, Map<Long, StoreReport> reports) {
    boolean shouldWait = stoppedPeersInLastStep;
    stoppedPeersInLastStep = !survey.peersToStop().isEmpty();
    if (stoppedPeersInLastStep) {
      return new Step(RecoveryStage.STOP_PEERS, stopPlans(survey));
    }
    // Wait one more round after stopping peers. One store's report may predate another store's
    // stop, and so miss a merge that completed before that stop.
    Map<Long, RecoveryPlan> createPlans = shouldWait ? Map.of() : createPlans(survey, reports);
    return createPlans.isEmpty() ? WAIT : new Step(RecoveryStage.CREATE_REGION, createPlans);
  }

  /** Plans the step that follows once no gaps are left, or returns null if none is needed. */
  @Nullable Step cleanUpTiFlash(RangeSurvey survey, Map<Long, StoreReport> tiFlashReports) {
    TiFlashCleanup cleanup = new TiFlashCleanup(survey.leaders(), tiFlashReports);
    blockingRegions = cleanup.blockingRegions();
    if (!cleanup.plans().isEmpty()) {
      return new Step(RecoveryStage.TOMBSTONE_TIFLASH_LEARNER, cleanup.plans());
    }
    return blockingRegions.isEmpty() ? null : WAIT;
  }

  private static Map<Long, RecoveryPlan> stopPlans(RangeSurvey survey) {
    Map<Long, RecoveryPlan.Builder> plans = new TreeMap<>();
    survey
        .peersToStop()
        .forEach((region, stores) -> {
          if (stores.stream()
              .allMatch(
                  store -> planFor(plans, store).getTombstonesCount() < MAX_ACTIONS_PER_STORE)) {
            stores.forEach(store -> planFor(plans, store).addTombstones(region));
          }
        });
    return build(plans);
  }

  private Map<Long, RecoveryPlan> createPlans(RangeSurvey survey, Map<Long, StoreReport> reports) {
    long version = newVersion(cluster, reports);
    Map<Long, RecoveryPlan.Builder> plans = new TreeMap<>();
    for (RangeSource source :
        selector.choose(survey.gapsWithoutPeers(), RangeSource.remnants(reports))) {
      RangeSource.Copy copy = source.copy();
      long store = copy == null ? storeForEmpty(source.range(), reports.keySet()) : copy.storeId();
      if (planFor(plans, store).getCreatesCount() < MAX_ACTIONS_PER_STORE) {
        Region region = source.region(store, version, cluster::newId);
        planFor(plans, store).addCreates(region);
        if (copy == null) {
          affected.addCreated(region);
        } else {
          affected.add(region);
        }
      }
    }
    return build(plans);
  }

  private long storeForEmpty(KeyRange range, Set<Long> stores) {
    return Collections.min(stores, Comparator.comparing(store -> selector.penalty(store, range)));
  }

  /**
   * Returns an epoch version that supersedes every older region in PD's region map, on the stores
   * and in clients' caches.
   */
  static long newVersion(RecoveryCluster cluster, Map<Long, StoreReport> reports) {
    List<Region> known = new ArrayList<>();
    cluster.image().regions().tree().forEach(Bytes.EMPTY, region -> known.add(region.meta()));
    for (StoreReport report : reports.values()) {
      report.getPeerReportsList().forEach(peer -> known.add(peer.getRegionState().getRegion()));
      report.getRanges().getRemnantsList().forEach(remnant -> known.add(remnant.getRegion()));
    }
    return VERSION_MARGIN
        + known.stream().mapToLong(region -> region.getRegionEpoch().getVersion()).max().orElse(0);
  }

  private static RecoveryPlan.Builder planFor(Map<Long, RecoveryPlan.Builder> plans, long store) {
    return plans.computeIfAbsent(store, _ -> RecoveryPlan.newBuilder());
  }

  private static Map<Long, RecoveryPlan> build(Map<Long, RecoveryPlan.Builder> plans) {
    Map<Long, RecoveryPlan> built = new TreeMap<>();
    plans.forEach((store, plan) -> built.put(store, plan.build()));
    return built;
  }
}
