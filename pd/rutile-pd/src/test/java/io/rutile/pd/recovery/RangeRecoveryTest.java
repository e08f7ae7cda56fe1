package io.rutile.pd.recovery;

import static io.rutile.pd.recovery.SimRecoveryCluster.voters;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionFlow;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.proto.raftserverpb.Remnant;
import io.rutile.proto.replicationmodepb.RegionReplicationStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RangeRecoveryTest {
  private static final long SECOND = 1_000_000_000L;

  private final SimRecoveryCluster cluster = new SimRecoveryCluster();
  private final StoreReport.Builder store1 = StoreReport.newBuilder();
  private final StoreReport.Builder store2 = StoreReport.newBuilder();
  private final StoreReport.Builder tiFlash = StoreReport.newBuilder();
  private long step;

  @BeforeEach
  void twoOfFourStoresAreLost() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4);
  }

  @Test
  void aDryRunShowsTheNewestCopyOfEachKeyAndChangesNothing() {
    peer(store1, voters(10, "", "t", 3, 1, 3, 4)).getRaftStateBuilder().setLastIndex(90);
    remnant(store2, voters(11, "m", "t", 4));
    cluster.recovery.preview(Set.of(3L, 4L), 600, false);

    assertThat(cluster.recovery.rejectsSplits()).isFalse();
    store2.getRangesBuilder().addAllIntact(exchangeReports().get(2L).getChecksList());
    assertThat(exchangeReports()).isEmpty();

    List<RecoveryOutput> output = cluster.recovery.show();
    assertThat(output.get(2).details())
        .startsWith(
            "[, 6D) comes from region 10 on store 1 (version 3, log index 90)",
            "[6D, 74) comes from region 11 on store 2 (version 4, log index 0)",
            "[74, ) has no copy and is recreated empty");
    assertThat(cluster.gaps).isEmpty();
    assertThat(output.getLast().info()).startsWith("Dry run finished");
    assertThat(cluster.image().store(3).isRemoved()).isFalse();
  }

  /**
   * Stores report at different times, so a region may appear leaderless while its leader changes.
   */
  @Test
  void aDryRunEndsWhileLeadersKeepMoving() {
    peer(store1, voters(10, "", "g", 3, 1, 3, 4));
    List<Region> healthy = List.of(voters(11, "g", "m", 3, 1, 2), voters(12, "m", "", 3, 1, 2));
    healthy.forEach(region -> peer(store1, region));
    healthy.forEach(region -> peer(store2, region));
    cluster.recovery.preview(Set.of(3L, 4L), 600, false);

    for (int i = 0; i < 2; i++) {
      store2.getPeerReportsBuilder(i).setIsServing(true);
      store2.getPeerReportsBuilder(1 - i).setIsServing(false);
      exchangeReports();
      cluster.clock.advanceNanos(10 * SECOND);
    }

    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(cluster.recovery.show().stream().flatMap(output -> output.details().stream()))
        .filteredOn(line -> line.startsWith("["))
        .containsExactly("[, 67) comes from region 10 on store 1 (version 3, log index 0)");
  }

  @Test
  void stuckRegionIsReplacedAfterGracePeriodOnceAllPeersHaveStopped() {
    Region region = voters(10, "", "", 3, 1, 2, 3);
    peer(store1, region);
    peer(store2, region);
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);
    assertThat(exchangeReports()).isEmpty();

    cluster.clock.advanceNanos(31 * SECOND);
    store1.getRangesBuilder().addAllIntact(exchangeReports().get(1L).getChecksList());
    assertThat(exchangeReports().values()).hasSize(2).allMatch(plan -> plan.getTombstones(0) == 10);

    remnant(store1.clearPeerReports(), region).setIndex(8);
    store2.clearPeerReports().getRangesBuilder().addChanging(region);
    assertThat(exchangeReports()).isEmpty();
    assertThat(exchangeReports()).as("while store 2 has not stored its remnant").isEmpty();

    remnant(store2.clearRanges(), region).setIndex(9);
    store2.getRangesBuilder().addAllIntact(exchangeReports().get(2L).getChecksList());
    Region created = exchangeReports().get(2L).getCreates(0);
    assertThat(created.getRegionEpoch().getVersion()).isGreaterThan(3);
    assertThat(cluster.gaps).containsExactly("[, inf)");

    peer(store2.clearRanges(), created).setIsServing(true);
    exchangeReports();
    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.FINISHED);
  }

  @Test
  void regionWhoseQuorumLagsInLostRangeIsRecoverableButStranded() {
    peer(store1, voters(10, "", "", 3, 1, 2, 3));
    peer(store2, voters(10, "m", "", 4, 1, 2, 3)).setIsServing(true);

    RangeSurvey survey = new RangeSurvey(Map.of(1L, store1.build(), 2L, store2.build()));

    assertThat(survey.recoverable()).containsExactly(10L);
    assertThat(survey.peersToStop().get(10L)).containsExactlyInAnyOrder(1L, 2L);
    assertThat(survey.gapsWithoutPeers()).isEmpty();
  }

  @Test
  void aRemnantIsReleasedOnlyAfterHeartbeatsFromAMajority() {
    Region region = voters(10, "", "m", 4, 2, 3, 4);
    ClusterImage image = imageWith(RegionInfo.ofMeta(region, region.getPeers(0)));
    StoreHeartbeatRequest.Builder request = SimRecoveryCluster.heartbeat(1);
    request.addRemnantsBuilder().setRegion(voters(9, "", "g", 4));
    request.addRemnantsBuilder().setRegion(voters(9, "g", "k", 5));
    request.addRemnantsBuilder().setRegion(voters(9, "k", "z", 3));

    assertThat(released(image, request.setRemnantsAgeMs(2_500))).isEmpty();
    assertThat(released(image, request.setRemnantsAgeMs(3_500))).containsExactly(0);
  }

  /**
   * If a recovery ends after it has stopped a stuck region, that region stays in PD's region map.
   */
  @Test
  void remnantsAreNotReleasedWhenAllVotersAreStopped() {
    Region region = voters(10, "", "", 4, 2, 3, 4);
    ClusterImage image = imageWith(RegionInfo.ofMeta(region, region.getPeers(0)));

    for (long store = 2; store <= 4; store++) {
      StoreHeartbeatRequest.Builder request = SimRecoveryCluster.heartbeat(store);
      request.setRemnantsAgeMs(60_000).addRemnantsBuilder().setRegion(region);
      assertThat(released(image, request)).as("on store %d", store).isEmpty();
    }
  }

  /** The remnant may keep a corrupt file in place, which would block the snapshot. */
  @Test
  void aVoterThatWaitsForASnapshotMayDeleteItsRemnant() {
    Region region = voters(10, "", "", 4, 2, 3, 4);
    RegionInfo reported =
        new RegionInfo(
            region,
            region.getPeers(0),
            6,
            List.of(),
            List.of(region.getPeers(2)),
            RegionFlow.NONE,
            RegionReplicationStatus.getDefaultInstance());
    StoreHeartbeatRequest.Builder request = SimRecoveryCluster.heartbeat(4);
    request.setRemnantsAgeMs(60_000).addRemnantsBuilder().setRegion(voters(9, "", "g", 3));

    assertThat(released(imageWith(reported), request)).containsExactly(0);
  }

  /** A recovered region may have been created on corrupt data, detected or not. */
  @Test
  void remnantIsKeptUntilRecoveredRegionIsReplicatedAndIntact() {
    Region singleReplica = voters(10, "", "", 1004, 2);
    Region region = voters(10, "", "", 1004, 2, 3);
    RegionInfo replicated = RegionInfo.ofMeta(region, region.getPeers(0));
    StoreHeartbeatRequest.Builder request = SimRecoveryCluster.heartbeat(1);
    request.setRemnantsAgeMs(60_000).addRemnantsBuilder().setRegion(voters(9, "", "", 4));

    assertThat(
            released(
                imageWith(RegionInfo.ofMeta(singleReplica, singleReplica.getPeers(0))), request))
        .isEmpty();
    assertThat(released(imageWith(replicated, 10L), request)).isEmpty();
    assertThat(released(imageWith(replicated), request)).containsExactly(0);
    request.addQuarantinedRemnants(0);
    assertThat(
            released(
                imageWith(RegionInfo.ofMeta(singleReplica, singleReplica.getPeers(0))), request))
        .containsExactly(0);
  }

  @Test
  void olderCopyReplacesQuarantinedOneOnlyInCorruptRanges() {
    remnant(store1, voters(10, "", "", 5));
    remnant(store2, voters(8, "", "g", 3));
    remnant(store2, voters(9, "g", "m", 3));
    store1.getRangesBuilder().addQuarantinedBuilder();
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    var checks = exchangeReports().get(1L).getChecksList();
    assertThat(checks).as("a range with a single copy is not checked").hasSize(2);
    store1.getRangesBuilder().addIntact(checks.get(0)).addCorrupt(checks.get(1));
    store2.getRangesBuilder().addAllIntact(exchangeReports().get(2L).getChecksList());

    assertThat(exchangeReports()).isEmpty();
    assertThat(cluster.recovery.show().getLast().info())
        .contains("failed", "[region 10 on store 1]");
    step = 0;
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    assertThat(exchangeReports().get(2L).getCreatesList())
        .extracting(region -> region.getStartKey().toStringUtf8())
        .containsExactly("g");
    assertThat(cluster.recovery.show().get(1).details())
        .startsWith(
            "[, 67) comes from region 10 on store 1 (version 5, log index 0)",
            "[67, 6D) comes from region 9 on store 2 (version 3, log index 0); the copy on store 1"
                + " is corrupt",
            "[6D, ) comes from region 10 on store 1 (version 5, log index 0); this only copy may"
                + " be corrupt");
  }

  @Test
  void aSurvivorWithCorruptRecordsEndsTheRecoveryBeforeAnyPeerStops() {
    peer(store1, voters(10, "", "", 3, 1, 3, 4));
    store2.getRangesBuilder().setRecordsCorrupt(true);
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    assertThat(exchangeReports()).isEmpty();
    assertThat(cluster.recovery.show().getLast().info())
        .contains("failed: the metadata of store 2 is corrupt");
  }

  @Test
  void regionThatLosesLeaderWhilePeerLagsGetsFullGracePeriod() {
    Region region = voters(10, "m", "", 4, 1, 2, 5);
    StoreReport.Builder store5 = StoreReport.newBuilder();
    peer(store1, voters(10, "", "", 3, 1, 2, 5));
    peer(store2, region);
    peer(store5, region);
    RangeRecovery recovery = new RangeRecovery(cluster, new AffectedRegions());

    for (long seconds : List.of(0L, 31L)) {
      store2.getPeerReportsBuilder(0).setIsServing(seconds == 0);
      var survey =
          new RangeSurvey(Map.of(1L, store1.build(), 2L, store2.build(), 5L, store5.build()));
      assertThat(recovery.isAnyRegionInGracePeriod(survey, seconds * SECOND)).isTrue();
    }
  }

  @Test
  void aCleanDryRunWithdrawsTheWarningOfAnEarlierOne() {
    remnant(store1, voters(10, "", "", 5));
    remnant(store2, voters(9, "", "", 3));
    store2.getRangesBuilder().addIntactBuilder();
    store1.getRangesBuilder().addCorruptBuilder();
    for (int run = 0; run < 2; run++) {
      cluster.recovery.preview(Set.of(3L, 4L), 600, false);
      exchangeReports();
      step = 0;
      store1.getRangesBuilder().clearCorrupt().addIntactBuilder();
    }

    store1.getRangesBuilder().clearIntact().addCorruptBuilder();
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    assertThat(exchangeReports()).isEmpty();
    assertThat(cluster.recovery.show().getLast().info()).contains("older copies would replace");
  }

  @Test
  void uninitializedPeersAreTombstonedFirstUnlessTheirRegionIsServing() {
    remnant(store1, voters(10, "", "m", 3));
    peer(store1, voters(11, "m", "", 3, 1)).setIsServing(true);
    store2.getRangesBuilder().addUninitialized(10).addUninitialized(11);
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    Map<Long, RecoveryPlan> plans = exchangeReports();

    assertThat(plans).containsOnlyKeys(2L);
    assertThat(plans.get(2L).getTombstonesList()).containsExactly(10L);
  }

  @Test
  void tiFlashIsNeverASourceAndLosesItsLearnersOfReplacedRegionsLast() {
    cluster.addStore(9, false, true);
    Region region = withTiFlash(voters(10, "", "m", 3, 1, 3, 4));
    peer(store1, region).getRaftStateBuilder().setLastIndex(5);
    peer(tiFlash, region).getRaftStateBuilder().setLastIndex(200);
    peer(tiFlash, withTiFlash(voters(11, "m", "", 3, 3, 4)));
    peer(tiFlash, Region.newBuilder().setId(12).build());
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    assertThat(exchangeReportsWithTiFlash()).containsOnlyKeys(1L);
    assertThat(cluster.recovery.show().get(1).details())
        .startsWith(
            "[, 6D) comes from region 10 on store 1 (version 3, log index 5)",
            "[6D, ) has no copy and is recreated empty");
    remnant(store1.clearPeerReports(), region);
    assertThat(exchangeReportsWithTiFlash()).isEmpty();
    Map<Long, RecoveryPlan> creates = exchangeReportsWithTiFlash();
    assertThat(creates).containsOnlyKeys(1L);

    creates.get(1L).getCreatesList().forEach(created -> peer(store1, created).setIsServing(true));
    assertThat(exchangeReportsWithTiFlash().get(9L).getTombstonesList())
        .containsExactly(10L, 11L, 12L);
    tiFlash.clearPeerReports();
    exchangeReportsWithTiFlash();
    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.FINISHED);
  }

  @Test
  void tiFlashKeepsAMergeSourceUntilItsTargetHasCaughtUp() {
    cluster.addStore(9, false, true);
    Region target = withTiFlash(voters(10, "", "", 5, 1));
    // After an election, a learner is pending even if it needs no snapshot.
    peer(store1, target).setIsServing(true).addPendingPeers(target.getPeers(1).getId());
    peer(tiFlash, withTiFlash(voters(10, "m", "", 3, 1)));
    peer(tiFlash, withTiFlash(voters(11, "", "m", 4, 1)));
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    assertThat(exchangeReportsWithTiFlash()).isEmpty();
    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.WAIT_FOR_REGIONS);

    tiFlash.getPeerReportsBuilder(0).getRegionStateBuilder().setRegion(target);
    assertThat(exchangeReportsWithTiFlash().get(9L).getTombstonesList()).containsExactly(11L);
  }

  @Test
  void tiFlashLosesALearnerThatMissedItsRemoval() {
    cluster.addStore(9, false, true);
    peer(store1, voters(10, "", "", 4, 1)).setIsServing(true);
    peer(tiFlash, withTiFlash(voters(10, "", "", 3, 3, 4)));
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    assertThat(exchangeReportsWithTiFlash().get(9L).getTombstonesList()).containsExactly(10L);
  }

  private static Region withTiFlash(Region region) {
    return region.toBuilder().addPeers(SimRecoveryCluster.peer(9, PeerRole.Learner)).build();
  }

  private Map<Long, RecoveryPlan> exchangeReportsWithTiFlash() {
    cluster.recovery.onHeartbeat(
        SimRecoveryCluster.heartbeat(9).setStoreReport(tiFlash.setStep(step + 1)).build());
    Map<Long, RecoveryPlan> plans = exchangeReports();
    plans.put(9L, cluster.sendHeartbeat(9));
    plans.values().removeIf(RangeRecoveryTest::onlyRequestsAReport);
    return plans;
  }

  @Test
  void regionWhoseQuorumNeedsASnapshotCountsAsAGap() {
    Region region = voters(10, "", "", 3, 1, 2, 3);
    peer(store1, region).setIsServing(true).addPendingPeers(region.getPeers(1).getId());
    peer(store2, region);

    RangeSurvey survey = new RangeSurvey(Map.of(1L, store1.build(), 2L, store2.build()));

    assertThat(survey.gaps()).hasSize(1);
    assertThat(survey.recoverable()).containsExactly(10L);
  }

  @Test
  void regionWithHealthyQuorumLosesOnlyItsPeerInLostRange() {
    Region region = voters(10, "m", "", 4, 1, 2, 5);
    peer(store1, voters(10, "", "", 3, 1, 2, 5));
    StoreReport.Builder store5 = StoreReport.newBuilder();
    peer(store2, region).setIsServing(true);
    peer(store5, region);
    Supplier<RangeSurvey> survey =
        () -> new RangeSurvey(Map.of(1L, store1.build(), 2L, store2.build(), 5L, store5.build()));
    assertThat(survey.get().peersToStop()).isEqualTo(Map.of(10L, List.of(1L)));
    assertThat(survey.get().recoverable()).containsExactly(10L);

    store1.clearPeerReports().getRangesBuilder().addStoppedPeers(region.getPeers(0).getId());

    assertThat(survey.get().peersToStop()).isEmpty();
    assertThat(survey.get().stoppedMembers()).isEqualTo(Map.of(region.getPeers(0), 10L));
  }

  /**
   * Returns a cluster image in which stores 2, 3 and 4 sent their last heartbeats 2, 3 and 4
   * seconds ago.
   */
  private static ClusterImage imageWith(RegionInfo region, Long... corrupt) {
    LongTree<StoreInfo> stores = LongTree.empty();
    for (long id = 2; id <= 4; id++) {
      StoreStats stats =
          StoreStats.newBuilder()
              .setStoreId(id)
              .setCapacity(1)
              .addAllDamagedRegionsId(List.of(corrupt))
              .build();
      StoreInfo store = StoreInfo.of(Store.newBuilder().setId(id).build(), 0, 0);
      stores = stores.put(id, store.withHeartbeat(stats, 0, (10 - id) * SECOND));
    }
    return new ClusterImage(PdConfig.DEFAULT, stores, RegionImage.EMPTY.put(region), 10 * SECOND);
  }

  private static List<Integer> released(ClusterImage image, StoreHeartbeatRequest.Builder request) {
    return RemnantRelease.of(image, request.build(), image.nowNanos()).getIndexesList();
  }

  private static PeerReport.Builder peer(StoreReport.Builder report, Region region) {
    PeerReport.Builder peer = report.addPeerReportsBuilder();
    peer.getRegionStateBuilder().setRegion(region);
    return peer;
  }

  private static Remnant.Builder remnant(StoreReport.Builder report, Region region) {
    return report.getRangesBuilder().addRemnantsBuilder().setRegion(region);
  }

  /**
   * Sends a report from both stores. Returns the resulting plans, except those that only request
   * another report.
   */
  private Map<Long, RecoveryPlan> exchangeReports() {
    step++;
    Map<Long, RecoveryPlan> plans = new HashMap<>();
    cluster.recovery.onHeartbeat(heartbeatWithReport(1, store1));
    plans.put(2L, cluster.recovery.onHeartbeat(heartbeatWithReport(2, store2)));
    plans.put(1L, cluster.sendHeartbeat(1));
    plans.values().removeIf(RangeRecoveryTest::onlyRequestsAReport);
    return plans;
  }

  private static boolean onlyRequestsAReport(@Nullable RecoveryPlan plan) {
    return plan == null
        || plan.getTombstonesCount() + plan.getCreatesCount() + plan.getChecksCount() == 0;
  }

  private StoreHeartbeatRequest heartbeatWithReport(long store, StoreReport.Builder report) {
    report.setStep(step).getRangesBuilder();
    return SimRecoveryCluster.heartbeat(store).setStoreReport(report).build();
  }
}
