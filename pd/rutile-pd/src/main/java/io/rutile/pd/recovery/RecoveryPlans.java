package io.rutile.pd.recovery;

import com.google.protobuf.ByteString;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.DemoteFailedVoters;
import io.rutile.proto.pdpb.ForceLeader;
import io.rutile.proto.pdpb.RecoveryPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * The plans of each stage, by store, from the picture of all reports; no plan at all means that the
 * stage has nothing to do. For a store a plan without content still has a meaning: it is to report
 * again, and to let go of forced leadership.
 */
final class RecoveryPlans {
  private final RecoverySurvey survey;
  private final Map<Long, RecoveryPlan.Builder> plans = new TreeMap<>();

  private RecoveryPlans(RecoverySurvey survey) {
    this.survey = survey;
  }

  private RecoveryPlan.Builder of(long storeId) {
    return plans.computeIfAbsent(storeId, id -> RecoveryPlan.newBuilder());
  }

  private Map<Long, RecoveryPlan> build() {
    Map<Long, RecoveryPlan> built = new TreeMap<>();
    plans.forEach((store, plan) -> built.put(store, plan.build()));
    return built;
  }

  /** Learners on columnar stores that hold the best log of a lost region: they cannot lead it. */
  static Map<Long, RecoveryPlan> tombstoneLearners(
      RecoverySurvey survey, AffectedRegions affected) {
    RecoveryPlans made = new RecoveryPlans(survey);
    for (ReportedPeer peer : survey.newest()) {
      if (!survey.canElect(peer.region())) {
        ReportedPeer best = survey.bestPeer(peer.region());
        if (survey.isColumnar(best.storeId())) {
          made.of(best.storeId()).addTombstones(peer.regionId());
          affected.add(peer.region());
        }
      }
    }
    return made.build();
  }

  /**
   * The best peer of each lost region leads by force.
   *
   * @param afterMerge whether only regions are meant into which a merge was committed, or only the
   *     others
   * @param failedStores the lost stores that the caller named
   * @throws RecoveryException when a committed merge is still open though only others are left
   */
  static Map<Long, RecoveryPlan> forceLeaders(
      RecoverySurvey survey, AffectedRegions affected, boolean afterMerge, Set<Long> failedStores) {
    RecoveryPlans made = new RecoveryPlans(survey);
    Map<Long, Set<Long>> failedByStore = new TreeMap<>();
    Map<Long, Set<Long>> vacatedByStore = new TreeMap<>();
    for (ReportedPeer peer : survey.newest()) {
      boolean done = survey.canElect(peer.region()) || survey.forcedLeader(peer.regionId()) != null;
      if (done || (afterMerge && !peer.report().getHasCommitMerge())) {
        continue;
      }
      if (!afterMerge && peer.report().getHasCommitMerge()) {
        throw RecoveryException.stuck("unexpected commit merge state of region " + peer.regionId());
      }
      ReportedPeer best = survey.bestPeer(peer.region());
      // A plan has one list of failed stores, so a region that needs another waits for a later
      // step.
      Set<Long> vacated = survey.vacatedStores(best.region());
      if (!vacatedByStore.computeIfAbsent(best.storeId(), _ -> vacated).equals(vacated)) {
        continue;
      }
      Set<Long> failed =
          failedByStore.computeIfAbsent(best.storeId(), id -> new TreeSet<>(failedStores));
      failed.addAll(survey.lostStores(best.region()));
      failed.addAll(vacated);
      made.of(best.storeId()).getForceLeaderBuilder().addEnterForceLeaders(peer.regionId());
      affected.add(best.region());
    }
    failedByStore.forEach(
        (store, failed) -> made.of(store).getForceLeaderBuilder().addAllFailedStores(failed));
    if (!made.plans.isEmpty()) {
      made.keepForcedLeaders();
    }
    return made.build();
  }

  /** A store whose plan names no forced leadership lets go of it; nobody shall here. */
  private void keepForcedLeaders() {
    for (long store : survey.stores()) {
      if (!of(store).hasForceLeader()) {
        of(store).setForceLeader(ForceLeader.getDefaultInstance());
      }
    }
  }

  /**
   * Forced leaders demote the lost voters; peers of regions that newer ones have replaced, and that
   * cannot go away by themselves, are removed, unless they hold the last copy of some keys.
   */
  static Map<Long, RecoveryPlan> demotions(RecoverySurvey survey, AffectedRegions affected) {
    RecoveryPlans made = new RecoveryPlans(survey);
    for (ReportedPeer peer : survey.newest()) {
      ReportedPeer leader = survey.forcedLeader(peer.regionId());
      if (leader != null && !survey.canElect(peer.region())) {
        made.of(leader.storeId())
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
            && !survey.holdsUncoveredKeys(peer)) {
          made.of(peer.storeId()).addTombstones(peer.regionId());
          affected.add(peer.region());
        }
      }
    }
    return made.build();
  }

  /**
   * Empty regions for the ranges that no region covers, each on the store of its left neighbour.
   *
   * @param ids new ids; may block
   * @throws RecoveryException when a peer was reported within such a range, which would be lost
   */
  static Map<Long, RecoveryPlan> emptyRegions(
      RecoverySurvey survey, AffectedRegions affected, LongSupplier ids) {
    RecoveryPlans made = new RecoveryPlans(survey);
    List<Region> created = new ArrayList<>();
    ByteString end = ByteString.EMPTY;
    long store = 0;
    for (ReportedPeer peer : survey.newest()) {
      Region region = peer.region();
      if (!region.getStartKey().equals(end)) {
        created.add(emptyRegion(survey, end, region.getStartKey(), peer.storeId(), ids));
      }
      end = region.getEndKey();
      store = peer.storeId();
    }
    if (!end.isEmpty() || survey.newest().isEmpty()) {
      created.add(emptyRegion(survey, end, ByteString.EMPTY, store, ids));
    }
    checkNobodyThere(survey);
    for (Region region : created) {
      made.of(region.getPeers(0).getStoreId()).addCreates(region);
      affected.addCreated(region);
    }
    return made.build();
  }

  private static Region emptyRegion(
      RecoverySurvey survey,
      ByteString start,
      ByteString end,
      long preferredStore,
      LongSupplier ids) {
    long store = preferredStore;
    if (store == 0 || survey.isColumnar(store)) {
      store =
          survey.stores().stream()
              .filter(id -> !survey.isColumnar(id))
              .findFirst()
              .orElseThrow(() ->
                  RecoveryException.stuck("no store is available to create an empty region on"));
    }
    return Region.newBuilder()
        .setId(ids.getAsLong())
        .setStartKey(start)
        .setEndKey(end)
        .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(1))
        .addPeers(
            Peer.newBuilder().setId(ids.getAsLong()).setStoreId(store).setRole(PeerRole.Voter))
        .build();
  }

  private static void checkNobodyThere(RecoverySurvey survey) {
    Map<Long, Set<Long>> regionsByStore = new TreeMap<>();
    for (List<ReportedPeer> peers : survey.allPeers()) {
      for (ReportedPeer peer : peers) {
        if (survey.holdsUncoveredKeys(peer)) {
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

  /** Stores that still have forced leaders let go of them. */
  static Map<Long, RecoveryPlan> exits(RecoverySurvey survey) {
    RecoveryPlans made = new RecoveryPlans(survey);
    for (List<ReportedPeer> peers : survey.allPeers()) {
      for (ReportedPeer peer : peers) {
        if (peer.report().getIsForceLeader()) {
          made.of(peer.storeId());
        }
      }
    }
    return made.build();
  }
}
