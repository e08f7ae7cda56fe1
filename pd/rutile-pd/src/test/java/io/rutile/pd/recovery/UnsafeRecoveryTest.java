package io.rutile.pd.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests each stage of an unsafe recovery on simulated stores. */
class UnsafeRecoveryTest {
  private static final long SECONDS = 1_000_000_000L;

  private final SimRecoveryCluster cluster = new SimRecoveryCluster();

  private List<String> stages() {
    return cluster.recovery.show().stream()
        .map(RecoveryOutput::info)
        .map(info -> info.replace("Unsafe recovery enters ", "").replace(" stage", ""))
        .toList();
  }

  @Test
  void survivorWithBestLogIsForcedLeaderAndDemotesFailedVoters() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4, 5);
    cluster.place(SimRecoveryCluster.voters(10, "", "m", 3, 1, 2, 3, 4, 5));
    cluster.place(SimRecoveryCluster.voters(11, "m", "", 3, 1, 2, 3));
    cluster.peerAt(2, 10).lastIndex = 120;
    cluster.peerAt(1, 10).lastIndex = 110;

    cluster.recovery.begin(Set.of(3L, 4L, 5L), 600, false);
    assertThat(cluster.halted).isTrue();
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);

    assertThat(stages())
        .containsExactly(
            "collect report",
            "Unsafe recovery plan",
            "force leader",
            "demote failed voter",
            "Unsafe recovery finished");
    assertThat(cluster.sentPlans)
        .anySatisfy(plan -> assertThat(plan).startsWith("2: [[force leader on regions: 10]]"))
        .noneSatisfy(plan -> assertThat(plan).contains("regions: 11"));
    assertThat(cluster.peerAt(1, 10).region.getPeersList())
        .filteredOn(peer -> peer.getRole() == PeerRole.Voter)
        .hasSize(2);
    assertThat(cluster.halted).isFalse();
    assertThat(cluster.regionsCleared).isTrue();
    assertThat(cluster.image().store(3).isRemoved()).isTrue();
  }

  @Test
  void noLeaderIsForcedUntilItsRangeIsRecordedAsAGap() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4);
    cluster.place(SimRecoveryCluster.voters(10, "", "m", 3, 1, 3, 4));
    cluster.place(SimRecoveryCluster.voters(11, "m", "", 3, 1, 2, 3));
    cluster.failGapWrites = true;
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    assertThatThrownBy(cluster::run).hasMessageContaining("timed out");
    assertThat(cluster.peerAt(1, 10).forceLeader).isFalse();

    cluster.failGapWrites = false;
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(cluster.gaps).containsOnly("[, 6D)");
  }

  @Test
  void aHigherTermBeatsALongerLog() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4, 5);
    cluster.place(SimRecoveryCluster.voters(10, "", "", 3, 1, 2, 3, 4, 5));
    cluster.peerAt(1, 10).term = 9;
    cluster.peerAt(2, 10).lastIndex = 900;
    cluster.recovery.begin(Set.of(3L, 4L, 5L), 600, false);
    cluster.run();
    assertThat(cluster.sentPlans).anyMatch(plan -> plan.startsWith("1: [[force leader"));
  }

  @Test
  void aTiFlashLearnerWithTheBestLogIsTombstonedFirst() {
    cluster.addLive(1);
    cluster.addLost(2, 3);
    cluster.addStore(9, false, true);
    Region region =
        SimRecoveryCluster.region(
            10,
            "",
            "",
            3,
            SimRecoveryCluster.peer(1, PeerRole.Voter),
            SimRecoveryCluster.peer(2, PeerRole.Voter),
            SimRecoveryCluster.peer(3, PeerRole.Voter),
            SimRecoveryCluster.peer(9, PeerRole.Learner));
    cluster.place(region);
    cluster.peerAt(9, 10).lastIndex = 200;
    cluster.recovery.begin(Set.of(2L, 3L), 600, false);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(stages())
        .startsWith(
            "collect report",
            "Unsafe recovery plan",
            "tombstone TiFlash learner",
            "force leader",
            "demote failed voter");
    assertThat(cluster.stores.get(9L)).isEmpty();
    assertThat(cluster.peerAt(1, 10).region.getPeersList())
        .filteredOn(peer -> peer.getStoreId() == 9)
        .as("the TiFlash peer stays a learner")
        .allMatch(peer -> peer.getRole() == PeerRole.Learner);
  }

  @Test
  void regionsWithACommittedMergeComeFirst() {
    cluster.addLive(1);
    cluster.addLost(2, 3);
    cluster.place(SimRecoveryCluster.voters(10, "", "m", 3, 1, 2, 3));
    cluster.place(SimRecoveryCluster.voters(11, "m", "", 3, 1, 2, 3));
    cluster.peerAt(1, 11).commitMerge = true;
    cluster.recovery.begin(Set.of(2L, 3L), 600, false);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(stages())
        .startsWith(
            "collect report",
            "Unsafe recovery plan",
            "force leader for commit merge",
            "force leader",
            "demote failed voter");
    assertThat(cluster.sentPlans.stream().filter(plan -> plan.contains("force leader")))
        .containsExactly(
            "1: [[force leader on regions: 11]]", "1: [[force leader on regions: 10]]");
  }

  @Test
  void rangesWithoutSurvivorsGetEmptyRegions() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4);
    cluster.place(SimRecoveryCluster.voters(10, "c", "m", 3, 1, 2));
    cluster.place(SimRecoveryCluster.voters(11, "p", "t", 3, 2, 1));
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(stages())
        .containsExactly(
            "collect report",
            "Unsafe recovery plan",
            "create empty region",
            "Unsafe recovery finished");
    List<String> ranges =
        cluster.stores.values().stream()
            .flatMap(peers -> peers.values().stream())
            .map(peer -> peer.region)
            .filter(region -> region.getId() > 1000)
            .map(region ->
                region.getStartKey().toStringUtf8() + "-" + region.getEndKey().toStringUtf8())
            .toList();
    assertThat(ranges).containsExactlyInAnyOrder("-c", "m-p", "t-");
    assertThat(cluster.recovery.show().getLast().details())
        .contains("newly created empty regions: 1001, 1003, 1005");
  }

  @Test
  void stalePeersAreTombstonedOnlyIfTheirRegionHasNoQuorum() {
    cluster.addLive(1, 2, 4);
    cluster.addLost(3, 5);
    cluster.place(SimRecoveryCluster.voters(10, "", "", 9, 1, 2, 4));
    cluster.place(4, SimRecoveryCluster.voters(11, "m", "", 3, 3, 4, 5));
    cluster.place(2, SimRecoveryCluster.voters(12, "x", "", 2, 1, 2, 4));
    cluster.recovery.begin(Set.of(3L, 5L), 600, false);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(cluster.stores.get(4L)).containsOnlyKeys(10L);
    assertThat(cluster.stores.get(2L)).containsOnlyKeys(10L, 12L);
  }

  @Test
  void recoveryFailsRatherThanRemoveStalePeerWithLastCopyOfRange() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4);
    cluster.place(SimRecoveryCluster.voters(10, "", "", 3, 1, 3, 4));
    cluster.place(SimRecoveryCluster.voters(11, "", "m", 4, 2, 3, 4));
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    assertThat(cluster.run()).isEqualTo(RecoveryStage.FAILED);
    assertThat(cluster.recovery.show().getLast().info()).endsWith("regions by store: {1=[10]}");
    assertThat(cluster.stores.get(1L)).containsOnlyKeys(10L);
    assertThat(cluster.regionsCleared).as("so that the recovered region can be found").isTrue();

    cluster.stores.get(1L).clear();
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
  }

  @Test
  void liveStoreMissingAVoterCountsAsFailedOnlyForThatRegion() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4);
    cluster.place(1, SimRecoveryCluster.voters(10, "", "m", 3, 1, 2, 3));
    cluster.place(SimRecoveryCluster.voters(11, "m", "", 3, 1, 2, 3, 4));
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);

    cluster.report(2, 1);
    RecoveryPlan first = cluster.report(1, 1);
    assertThat(first.getForceLeader().getEnterForceLeadersList()).containsExactly(10L);
    assertThat(first.getForceLeader().getFailedStoresList()).containsExactly(2L, 3L, 4L);
    cluster.execute(1, first);
    cluster.report(2, 2);
    RecoveryPlan second = cluster.report(1, 2);
    assertThat(second.getForceLeader().getEnterForceLeadersList()).containsExactly(11L);
    assertThat(second.getForceLeader().getFailedStoresList()).containsExactly(3L, 4L);
    cluster.execute(1, second);
    cluster.report(1, 3);

    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(cluster.peerAt(1, 10).region.getPeersList())
        .filteredOn(peer -> peer.getRole() == PeerRole.Voter)
        .hasSize(1);
  }

  @Test
  void voterThatASplitMayStillCreateIsNotTreatedAsFailed() {
    cluster.addLive(1, 2);
    cluster.addLost(3);
    cluster.place(2, SimRecoveryCluster.voters(10, "", "", 3, 1, 2, 3));
    cluster.place(1, SimRecoveryCluster.voters(10, "m", "", 4, 1, 2, 3));
    cluster.place(1, SimRecoveryCluster.voters(11, "", "m", 4, 1, 2, 3));
    cluster.recovery.begin(Set.of(3L), 600, false);
    cluster.run();
    assertThat(stages())
        .containsExactly("collect report", "Unsafe recovery plan", "Unsafe recovery finished");
  }

  @Test
  void aJointStateNeedsBothConfigurations() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4);
    Region region =
        SimRecoveryCluster.region(
            10,
            "",
            "",
            3,
            SimRecoveryCluster.peer(1, PeerRole.Voter),
            SimRecoveryCluster.peer(2, PeerRole.IncomingVoter),
            SimRecoveryCluster.peer(3, PeerRole.DemotingVoter),
            SimRecoveryCluster.peer(4, PeerRole.DemotingVoter));
    cluster.place(region);
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(cluster.sentPlans)
        .as("the new configuration has its majority, so no voter is demoted")
        .anyMatch(plan -> plan.contains("region 10 demotes peers ]"));
  }

  @Test
  void autoDetectFindsFailedStores() {
    cluster.addLive(1);
    cluster.place(SimRecoveryCluster.voters(10, "", "", 3, 1, 7, 8));
    cluster.recovery.begin(Set.of(), 600, true);
    RecoveryPlan first = cluster.sendHeartbeat(1);
    assertThat(first).isNotNull();
    RecoveryPlan force = cluster.report(1, first.getStep());
    assertThat(force).isNotNull();
    assertThat(force.getForceLeader().getFailedStoresList()).containsExactly(7L, 8L);
  }

  @Test
  void waitsForAllReportsAndResendsUnansweredPlan() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4);
    cluster.place(SimRecoveryCluster.voters(10, "", "", 3, 1, 3, 4));
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);
    RecoveryPlan first = cluster.sendHeartbeat(1);
    assertThat(first).isNotNull();
    assertThat(cluster.sendHeartbeat(1)).as("the store is still executing the plan").isNull();
    assertThat(cluster.report(1, 99)).as("a report of another step").isNull();
    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.COLLECT_REPORT);
    cluster.clock.advanceNanos(61 * SECONDS);
    assertThat(cluster.sendHeartbeat(1)).as("the plan is resent after a timeout").isEqualTo(first);
    assertThat(cluster.report(1, 1)).isNull();
    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.COLLECT_REPORT);
    assertThat(cluster.recovery.show().getLast().details())
        .contains("Stores that have reported to PD: 1")
        .contains("Stores that have not dispatched plan: 2");
    cluster.sendHeartbeat(2);
    cluster.report(2, 1);
    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.FORCE_LEADER);
  }

  @Test
  void aTimeoutExitsForceLeaderAndThenFails() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4);
    cluster.place(SimRecoveryCluster.voters(10, "", "", 3, 1, 3, 4));
    cluster.recovery.begin(Set.of(3L, 4L), 100, false);
    cluster.clock.advanceNanos(101 * SECONDS);
    cluster.recovery.tick();
    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.EXIT_FORCE_LEADER);
    assertThat(cluster.halted).isTrue();
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FAILED);
    assertThat(cluster.recovery.show().getLast().info())
        .isEqualTo("Unsafe recovery failed: Exceeds timeout");
    assertThat(cluster.halted).isFalse();
    assertThat(cluster.regionsCleared).isFalse();
  }

  @Test
  void theExitStageAlsoTimesOut() {
    cluster.addLive(1);
    cluster.addLost(3);
    cluster.recovery.begin(Set.of(3L), 100, false);
    cluster.clock.advanceNanos(101 * SECONDS);
    cluster.recovery.tick();
    cluster.clock.advanceNanos(121 * SECONDS);
    cluster.recovery.tick();
    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.FAILED);
    assertThat(cluster.halted).isFalse();
  }

  @Test
  void aHeartbeatFromAFailedStoreAbortsTheRecovery() {
    cluster.addLive(1);
    cluster.addLost(3);
    cluster.recovery.begin(Set.of(3L), 100, false);
    cluster.sendHeartbeat(3);
    assertThat(cluster.recovery.stage()).isEqualTo(RecoveryStage.EXIT_FORCE_LEADER);
    assertThat(cluster.recovery.show().get(1).details())
        .containsExactly("triggered by error: Receive heartbeat from failed store 3");
  }

  @Test
  void failsRatherThanCreateEmptyRegionOverExistingPeer() {
    cluster.addLive(1, 2);
    cluster.addLost(3, 4);
    cluster.place(1, SimRecoveryCluster.voters(10, "", "c", 9, 1, 2));
    cluster.place(2, SimRecoveryCluster.voters(10, "", "m", 3, 1, 2));
    cluster.place(SimRecoveryCluster.voters(11, "m", "", 3, 1, 2));
    cluster.recovery.begin(Set.of(3L, 4L), 600, false);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FAILED);
    assertThat(cluster.recovery.show().getLast().info())
        .contains("keys that no region covers; their regions by store: {2=[10]}");
  }

  @Test
  void aRebuildingStoreHasToBeStoppedFirst() {
    cluster.addLive(1);
    cluster.addLost(2, 3);
    cluster.reportRebuilding(2);
    for (Set<Long> failed : List.of(Set.of(2L, 3L), Set.of(3L))) {
      assertThatThrownBy(() -> cluster.recovery.begin(failed, 600, false))
          .hasMessageContaining("store 2 is waiting to be rebuilt; stop it");
    }
    cluster.clock.advanceNanos(21_000_000_000L);
    cluster.recovery.begin(Set.of(2L, 3L), 600, false);
    assertThat(cluster.image().store(2).isRemoved()).isTrue();
  }

  @Test
  void rejectsInvalidAndConcurrentRequests() {
    cluster.addLive(1);
    cluster.addLost(3);
    assertThat(cluster.recovery.show().getFirst().info()).isEqualTo("No on-going recovery.");
    assertThatThrownBy(() -> cluster.recovery.begin(Set.of(), 600, false))
        .hasMessage("invalid input no store specified");
    assertThatThrownBy(() -> cluster.recovery.begin(Set.of(77L), 600, false))
        .hasMessage("invalid input store 77 doesn't exist");
    assertThatThrownBy(() -> cluster.recovery.begin(Set.of(1L, 3L), 600, false))
        .hasMessage("invalid input store 1 is up and connected");
    assertThat(cluster.image().store(3).isRemoved()).as("nothing has happened").isFalse();
    cluster.recovery.begin(Set.of(3L), 600, false);
    assertThatThrownBy(() -> cluster.recovery.begin(Set.of(3L), 600, false))
        .hasMessage("unsafe recovery is running");
  }

  @Test
  void reportsShareRegionObjectOnlyIfEqual() {
    StoreReport.Builder sent = StoreReport.newBuilder().setStep(1);
    for (String end : List.of("m", "m", "z")) {
      sent.addPeerReportsBuilder()
          .getRegionStateBuilder()
          .setRegion(SimRecoveryCluster.voters(10, "", end, 3, 1, 2, 3));
    }
    StoreReport deduplicated = cluster.recovery.withSharedRegions(sent.build());
    assertThat(deduplicated).isEqualTo(sent.build());
    assertThat(deduplicated.getPeerReports(0).getRegionState())
        .isSameAs(deduplicated.getPeerReports(1).getRegionState());
  }

  @Test
  void autoDetectRemovesDownStoresButFailsWhileOneIsOnlyDisconnected() {
    cluster.addLost(2, 3);
    assertThatThrownBy(() -> cluster.recovery.begin(Set.of(), 600, true))
        .hasMessageContaining("store 2 is disconnected");
    assertThat(cluster.image().store(2).isRemoved()).isFalse();

    cluster.clock.advanceNanos(1800 * SECONDS);
    cluster.addLive(1);
    cluster.place(SimRecoveryCluster.voters(10, "", "", 3, 1, 2, 3));
    cluster.recovery.begin(Set.of(), 600, true);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(cluster.image().store(2).isRemoved()).isTrue();
  }

  /** After a long PD outage, every store appears down until it has reconnected. */
  @Test
  void autoDetectGivesStoresTimeToReachANewLeaderAndNeedsASurvivor() {
    cluster.addLive(1, 2, 3);
    cluster.clock.advanceNanos(3600 * SECONDS);
    UnsafeRecovery restarted = new UnsafeRecovery(cluster.clock, cluster);
    cluster.addLive(1);
    assertThatThrownBy(() -> restarted.begin(Set.of(), 600, true))
        .hasMessageContaining("store 2 may still be reconnecting");

    cluster.clock.advanceNanos(3600 * SECONDS);
    assertThatThrownBy(() -> restarted.begin(Set.of(), 600, true))
        .hasMessageContaining("all stores are down");
    assertThat(cluster.image().liveStores()).hasSize(3);
  }

  @Test
  void autoDetectDoesNotWaitForAStoreThatWentDownUnderThisLeader() {
    cluster.addLive(1, 2);
    cluster.report(2, false);
    cluster.clock.advanceNanos(30 * SECONDS);
    cluster.addLive(1);
    PdConfig config =
        PdConfig.DEFAULT.with(Map.of("schedule", Map.of("max-store-down-time", "21s")));
    ClusterImage current = cluster.image();
    ClusterImage image =
        new ClusterImage(config, current.stores(), current.regions(), current.nowNanos());
    assertThat(LostStores.of(image, Set.of(), true, 40 * SECONDS)).containsExactly(2L);
    assertThatThrownBy(() -> LostStores.of(image, Set.of(), true, 25 * SECONDS))
        .hasMessageContaining("may still be reconnecting");
  }

  @Test
  void schedulingStaysHaltedWhileAStalePeerHoldsALastCopy() {
    cluster.addLive(1, 4);
    cluster.addLost(2, 3);
    cluster.place(SimRecoveryCluster.voters(9, "", "", 3, 1, 2, 3));
    cluster.place(SimRecoveryCluster.voters(10, "m", "", 4, 2, 3, 4));
    cluster.recovery.begin(Set.of(2L, 3L), 600, false);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FAILED);
    assertThat(cluster.halted).isTrue();

    cluster.stores.get(1L).clear();
    cluster.recovery.begin(Set.of(2L, 3L), 600, false);
    assertThat(cluster.run()).isEqualTo(RecoveryStage.FINISHED);
    assertThat(cluster.halted).isFalse();
  }
}
