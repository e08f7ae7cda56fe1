package io.rutile.pd.recovery;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.DemoteFailedVoters;
import io.rutile.proto.pdpb.ForceLeader;
import io.rutile.proto.pdpb.RecoveryPlan;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * Builds each stage's plans, by store, for TiKV's force-leader protocol. An empty map means that
 * the stage has nothing to do. An empty plan still has an effect: the store exits force leader and
 * reports again.
 */
final class RecoveryPlans {
  private final RecoverySurvey survey;
  private final Map<Long, RecoveryPlan.Builder> plans = new TreeMap<>();

  private RecoveryPlans(RecoverySurvey survey) {
    this.survey = survey;
  }

  private RecoveryPlan.Builder planFor(long storeId) {
    return plans.computeIfAbsent(storeId, id -> RecoveryPlan.newBuilder());
  }

  private Map<Long, RecoveryPlan> build() {
    Map<Long, RecoveryPlan> built = new TreeMap<>();
    plans.forEach((store, plan) -> built.put(store, plan.build()));
    return built;
  }

  /** Tombstones TiFlash learners that have a lost region's best log, since they cannot lead it. */
  static Map<Long, RecoveryPlan> tombstoneLearners(
      RecoverySurvey survey, AffectedRegions affected) {
    RecoveryPlans builder = new RecoveryPlans(survey);
    for (ReportedPeer peer : survey.newest()) {
      if (!survey.canElect(peer.region())) {
        ReportedPeer best = survey.bestPeer(peer.region());
        if (survey.isTiFlash(best.storeId())) {
          builder.planFor(best.storeId()).addTombstones(peer.regionId());
          affected.add(peer.region());
        }
      }
    }
    return builder.build();
  }

  /**
   * Makes the best peer of each lost region a force leader.
   *
   * @param afterMerge whether to plan only the targets of committed merges, or only the other
   *     regions
   * @param failedStores the lost stores that the caller named
   * @throws RecoveryException if a committed merge is still pending when {@code afterMerge} is
   *     false
   */
  static Map<Long, RecoveryPlan> forceLeaders(
      RecoverySurvey survey, AffectedRegions affected, boolean afterMerge, Set<Long> failedStores) {
    RecoveryPlans builder = new RecoveryPlans(survey);
    Map<Long, Set<Long>> failedByStore = new TreeMap<>();
    Map<Long, Set<Long>> vacatedByStore = new TreeMap<>();
    for (ReportedPeer peer : survey.newest()) {
      boolean done = survey.canElect(peer.region()) || survey.forceLeader(peer.regionId()) != null;
      if (done || (afterMerge && !peer.report().getHasCommitMerge())) {
        continue;
      }
      if (!afterMerge && peer.report().getHasCommitMerge()) {
        throw RecoveryException.stuck("unexpected commit merge state of region " + peer.regionId());
      }
      ReportedPeer best = survey.bestPeer(peer.region());
      // A plan has only one list of failed stores, so a region that needs a different list waits
      // for a later step.
      Set<Long> vacated = survey.vacatedStores(best.region());
      if (!vacatedByStore.computeIfAbsent(best.storeId(), _ -> vacated).equals(vacated)) {
        continue;
      }
      Set<Long> failed =
          failedByStore.computeIfAbsent(best.storeId(), id -> new TreeSet<>(failedStores));
      failed.addAll(survey.lostStores(best.region()));
      failed.addAll(vacated);
      builder.planFor(best.storeId()).getForceLeaderBuilder().addEnterForceLeaders(peer.regionId());
      affected.add(best.region());
    }
    failedByStore.forEach((store, failed) ->
        builder.planFor(store).getForceLeaderBuilder().addAllFailedStores(failed));
    if (!builder.plans.isEmpty()) {
      builder.keepForceLeaders();
    }
    return builder.build();
  }

  /**
   * Gives every store a force-leader section, because a store exits force leader if its plan has
   * none.
   */
  private void keepForceLeaders() {
    for (long store : survey.stores()) {
      if (!planFor(store).hasForceLeader()) {
        planFor(store).setForceLeader(ForceLeader.getDefaultInstance());
      }
    }
  }

  /**
   * Plans the demotion of failed voters by force leaders. Also tombstones the peers of superseded
   * regions that have no quorum to remove them, unless they hold the last copy of some keys.
   */
  static Map<Long, RecoveryPlan> demotions(RecoverySurvey survey, AffectedRegions affected) {
    RecoveryPlans builder = new RecoveryPlans(survey);
    for (ReportedPeer peer : survey.newest()) {
      ReportedPeer leader = survey.forceLeader(peer.regionId());
      if (leader != null && !survey.canElect(peer.region())) {
        builder
            .planFor(leader.storeId())
            .addDemotes(
                DemoteFailedVoters.newBuilder()
                    .setRegionId(peer.regionId())
                    .addAllFailedVoters(survey.failedPeers(leader.region())));
        affected.add(leader.region());
      }
    }
    for (List<ReportedPeer> peers : survey.allPeers()) {
      for (ReportedPeer peer : peers) {
        if (!survey.isValid(peer.regionId())
            && !survey.canElect(peer.region())
            && !survey.hasUncoveredKeys(peer)) {
          builder.planFor(peer.storeId()).addTombstones(peer.regionId());
          affected.add(peer.region());
        }
      }
    }
    return builder.build();
  }

  /**
   * Creates regions for the ranges that no region covers. A region is created on the data that a
   * removed peer left (a remnant) if there is any, and otherwise empty, on the store of a
   * neighboring region.
   *
   * @param version the epoch version of regions created on remnants
   * @param ids allocates IDs; may block
   * @throws RecoveryException if a reported peer has data in such a range, which would be lost
   */
  static Map<Long, RecoveryPlan> emptyRegions(
      RecoverySurvey survey, AffectedRegions affected, long version, LongSupplier ids) {
    checkNoUncoveredData(survey);
    RecoveryPlans builder = new RecoveryPlans(survey);
    KeyRanges holes = new KeyRanges(List.of(KeyRange.ALL));
    TreeMap<byte[], Long> storeByStart = new TreeMap<>(Bytes.ORDER);
    for (ReportedPeer peer : survey.newest()) {
      holes.subtract(KeyRanges.of(peer.region()));
      storeByStart.put(peer.region().getStartKey().toByteArray(), peer.storeId());
    }
    long lastStore = storeByStart.isEmpty() ? 0 : storeByStart.lastEntry().getValue();
    for (RangeSource source : RangeSource.choose(holes.all(), survey.remnants())) {
      RangeSource.Copy copy = source.copy();
      Region region;
      if (copy == null) {
        Map.Entry<byte[], Long> next = storeByStart.higherEntry(source.range().start());
        region =
            source.region(
                pickTikvStore(survey, next == null ? lastStore : next.getValue()), 1, ids);
        affected.addCreated(region);
      } else {
        region = source.region(copy.storeId(), version, ids);
        affected.add(region);
      }
      builder.planFor(region.getPeers(0).getStoreId()).addCreates(region);
    }
    return builder.build();
  }

  private static long pickTikvStore(RecoverySurvey survey, long preferred) {
    if (preferred != 0 && !survey.isTiFlash(preferred)) {
      return preferred;
    }
    return survey.stores().stream()
        .filter(id -> !survey.isTiFlash(id))
        .findFirst()
        .orElseThrow(
            () -> RecoveryException.stuck("no store is available to create an empty region on"));
  }

  private static void checkNoUncoveredData(RecoverySurvey survey) {
    Map<Long, Set<Long>> regionsByStore = new TreeMap<>();
    for (List<ReportedPeer> peers : survey.allPeers()) {
      for (ReportedPeer peer : peers) {
        if (survey.hasUncoveredKeys(peer)) {
          regionsByStore.computeIfAbsent(peer.storeId(), _ -> new TreeSet<>()).add(peer.regionId());
        }
      }
    }
    if (!regionsByStore.isEmpty()) {
      throw RecoveryException.stuck(
          "stale peers hold the last copy of keys that no region covers; their regions by store: "
              + regionsByStore);
    }
  }

  /** Plans the exit from force leader on the stores that still have any. */
  static Map<Long, RecoveryPlan> exitForceLeaders(RecoverySurvey survey) {
    RecoveryPlans builder = new RecoveryPlans(survey);
    for (List<ReportedPeer> peers : survey.allPeers()) {
      for (ReportedPeer peer : peers) {
        if (peer.report().getIsForceLeader()) {
          builder.planFor(peer.storeId());
        }
      }
    }
    return builder.build();
  }
}
