package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.DemoteFailedVoters;
import io.rutile.proto.pdpb.ForceLeader;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.region.Applied;
import io.rutile.region.RegionErrorException;
import io.rutile.store.apply.PeerChanges;
import io.rutile.store.region.RegionSpread;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests unsafe recovery after a majority is permanently lost. The test sends the plans that PD
 * would send.
 */
class UnsafeRecoveryTest {
  private static final long SECOND = SimClient.SECOND;
  @TempDir Path directory;

  private SimCluster cluster(long seed, int stores) {
    return new SimCluster(seed, stores, RaftstoreConfig.defaults(), directory);
  }

  static StoreReport runPlan(SimCluster cluster, int index, RecoveryPlan.Builder plan) {
    StoreReport before = cluster.pd().storeReport(cluster.storeId(index));
    long step = (before == null ? 0 : before.getStep()) + 1;
    cluster.pd().setRecoveryPlan(cluster.storeId(index), plan.setStep(step).build());
    assertThat(
            cluster.runUntil(
                () -> {
                  StoreReport report = cluster.pd().storeReport(cluster.storeId(index));
                  return report != null && report.getStep() == step;
                },
                300 * SECOND))
        .as("step %d is reported", step)
        .isTrue();
    StoreReport report = cluster.pd().storeReport(cluster.storeId(index));
    assertThat(report).isNotNull();
    return report;
  }

  private static PeerReport peerReport(StoreReport report, long regionId) {
    return report.getPeerReportsList().stream()
        .filter(peer -> peer.getRegionState().getRegion().getId() == regionId)
        .findFirst()
        .orElseThrow();
  }

  static RecoveryPlan.Builder forceLeaderPlan(SimCluster cluster, long regionId, int... failed) {
    ForceLeader.Builder request = ForceLeader.newBuilder().addEnterForceLeaders(regionId);
    for (int index : failed) {
      request.addFailedStores(cluster.storeId(index));
    }
    return RecoveryPlan.newBuilder().setForceLeader(request);
  }

  static RecoveryPlan.Builder demotePlan(SimCluster cluster, Region region, int... failed) {
    DemoteFailedVoters.Builder request =
        DemoteFailedVoters.newBuilder().setRegionId(region.getId());
    for (int index : failed) {
      long store = cluster.storeId(index);
      region.getPeersList().stream()
          .filter(peer -> peer.getStoreId() == store)
          .forEach(request::addFailedVoters);
    }
    return RecoveryPlan.newBuilder().addDemotes(request);
  }

  private static boolean isRejected(
      SimCluster cluster,
      CompletableFuture<Applied> write,
      Predicate<RegionErrorException> errorMatcher) {
    cluster.runUntil(write::isDone, 5 * SECOND);
    try {
      write.join();
      return false;
    } catch (CompletionException e) {
      return e.getCause() instanceof RegionErrorException error && errorMatcher.test(error);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {81, 82, 83, 84})
  void aRegionWhoseMajorityIsLostServesTheSurvivorsData(long seed) {
    try (SimCluster cluster = cluster(seed, 3)) {
      SimClient client = new SimClient(cluster);
      for (int i = 0; i < 20; i++) {
        client.put("key-" + i, "value-" + i);
      }
      ReplicationTest.replicate(cluster, "key-0");
      ReplicationTest.awaitEqualReplicas(cluster);
      Region region = ReplicationTest.locate(cluster, "key-0").getRegion();
      cluster.crash(1);
      cluster.crash(2);
      cluster.runNanos(60 * SECOND);

      StoreReport initialReport = runPlan(cluster, 0, RecoveryPlan.newBuilder());
      assertThat(peerReport(initialReport, region.getId()).getIsForceLeader()).isFalse();

      StoreReport forced = runPlan(cluster, 0, forceLeaderPlan(cluster, region.getId(), 1, 2));
      assertThat(peerReport(forced, region.getId()).getIsForceLeader()).isTrue();
      assertThat(
              isRejected(
                  cluster,
                  client.tryPut("key-0", "early"),
                  error -> error.error().hasRecoveryInProgress()))
          .as("a forced leader rejects writes")
          .isTrue();

      StoreReport demoted = runPlan(cluster, 0, demotePlan(cluster, region, 1, 2));
      Region after = peerReport(demoted, region.getId()).getRegionState().getRegion();
      assertThat(after.getPeersList().stream().filter(p -> p.getRole() == PeerRole.Voter).count())
          .isEqualTo(1);
      client.put("key-20", "value-20");
      for (int i = 0; i <= 20; i++) {
        assertThat(client.get("key-" + i)).isEqualTo("value-" + i);
      }
      cluster.crash(0);
      cluster.start(0);
      assertThat(client.get("key-20")).as("after a restart").isEqualTo("value-20");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLearnerWithTheBestLogRecoversItsRegion(boolean aVoterSurvives) {
    try (SimCluster cluster = cluster(93, 4)) {
      SimClient client = new SimClient(cluster);
      Region region = setUpRegionWithLearner(cluster, client);
      long id = region.getId();
      cluster.crash(2);
      client.put("a", "2");
      cluster.runNanos(SECOND);
      cluster.crash(0);
      cluster.crash(1);
      if (aVoterSurvives) {
        cluster.start(2);
      }
      cluster.runNanos(60 * SECOND);

      int[] failed = aVoterSurvives ? new int[] {0, 1} : new int[] {0, 1, 2};
      assertThat(
              peerReport(runPlan(cluster, 3, forceLeaderPlan(cluster, id, failed)), id)
                  .getIsForceLeader())
          .isTrue();
      runPlan(cluster, 3, demotePlan(cluster, region, failed));
      client.put("b", "3");
      cluster.crash(3);
      cluster.start(3);
      assertThat(client.get("a") + client.get("b")).isEqualTo("23");
    }
  }

  @Test
  void oneOfTwoLearnersRecoversItsRegionAndCatchesTheOtherUp() {
    try (SimCluster cluster = cluster(93, 5)) {
      SimClient client = new SimClient(cluster);
      long id = setUpRegionWithLearner(cluster, client).getId();
      var other = status(cluster, 4, id).peer().toBuilder().setRole(PeerRole.Learner).build();
      ReplicationTest.changePeer(cluster, id, ConfChangeType.AddLearnerNode, other);
      cluster.runNanos(10 * SECOND);
      cluster.crash(4);
      client.put("a", "2");
      crashVoters(cluster);
      cluster.start(4);

      runPlan(cluster, 3, forceLeaderPlan(cluster, id, 0, 1, 2));
      runPlan(cluster, 3, demotePlan(cluster, status(cluster, 3, id).region(), 0, 1, 2));
      assertThat(client.get("a")).isEqualTo("2");
      long applied = status(cluster, 3, id).appliedIndex();
      assertThat(
              cluster.runUntil(() -> status(cluster, 4, id).appliedIndex() >= applied, 60 * SECOND))
          .isTrue();
    }
  }

  @Test
  void peerReportsItsLogTermRatherThanItsCurrentTerm() {
    try (SimCluster cluster = cluster(93, 4)) {
      long id = setUpRegionWithLearner(cluster, new SimClient(cluster)).getId();
      long logTerm = status(cluster, 3, id).term();
      crashVoters(cluster);

      // The third voter is down, so this election cannot be won.
      var report = peerReport(runPlan(cluster, 3, forceLeaderPlan(cluster, id, 0, 1)), id);
      assertThat(status(cluster, 3, id).term()).isGreaterThan(logTerm + 1);
      assertThat(report.getRaftState().getHardState().getTerm()).isEqualTo(logTerm);
    }
  }

  @Test
  void theLastCopyDoesNotCommitItsOwnRemoval() {
    try (SimCluster cluster = cluster(93, 4)) {
      long id = setUpRegionWithLearner(cluster, new SimClient(cluster)).getId();
      long applied = status(cluster, 0, id).appliedIndex();
      ReplicationTest.changePeer(
          cluster, id, ConfChangeType.RemoveNode, status(cluster, 3, id).peer());
      // Once the probe entry is applied, the removal has just been proposed.
      assertThat(
              cluster.runUntil(() -> status(cluster, 0, id).appliedIndex() > applied, 70 * SECOND))
          .isTrue();
      crashVoters(cluster);

      assertThat(
              peerReport(runPlan(cluster, 3, forceLeaderPlan(cluster, id, 0, 1, 2)), id)
                  .getIsForceLeader())
          .isFalse();
    }
  }

  @Test
  void emptyDemotionExitsAJointStateLeftByARestart() {
    try (SimCluster cluster = cluster(93, 4)) {
      SimClient client = new SimClient(cluster);
      Region region = setUpRegionWithLearner(cluster, client);
      long id = region.getId();
      crashVoters(cluster);
      runPlan(cluster, 3, forceLeaderPlan(cluster, id, 0, 1, 2));
      cluster
          .pd()
          .setRecoveryPlan(
              cluster.storeId(3), demotePlan(cluster, region, 0, 1, 2).setStep(2).build());
      assertThat(
              cluster.runUntil(
                  () -> PeerChanges.isJoint(status(cluster, 3, id).region()), 60 * SECOND))
          .isTrue();
      cluster.crash(3);
      cluster.start(3);
      cluster.runNanos(30 * SECOND);

      runPlan(cluster, 3, forceLeaderPlan(cluster, id, 0, 1, 2));
      runPlan(cluster, 3, demotePlan(cluster, region));
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  /** Writes {@code a} to a region with three voters, and a learner on the fourth store. */
  private static Region setUpRegionWithLearner(SimCluster cluster, SimClient client) {
    client.put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    long id = ReplicationTest.locate(cluster, "a").getRegion().getId();
    var learner = status(cluster, 3, id).peer().toBuilder().setRole(PeerRole.Learner).build();
    ReplicationTest.changePeer(cluster, id, ConfChangeType.AddLearnerNode, learner);
    cluster.runNanos(10 * SECOND);
    Region region = status(cluster, 3, id).region();
    assertThat(region.getPeersList()).contains(learner);
    return region;
  }

  /**
   * Crashes the three voters. The leader crashes last, so that its uncommitted entries reach the
   * learner.
   */
  private static void crashVoters(SimCluster cluster) {
    cluster.crash(1);
    cluster.crash(2);
    cluster.runNanos(SECOND);
    cluster.crash(0);
    cluster.runNanos(60 * SECOND);
  }

  private static RegionStatus status(SimCluster cluster, int store, long regionId) {
    return cluster.store(store).region(regionId).orElseThrow();
  }

  /** Writes {@code a}, crashes all stores but the first, and returns the region's ID. */
  private static long crashTwoOfThree(SimCluster cluster, SimClient client) {
    client.put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    long region = ReplicationTest.locate(cluster, "a").getRegion().getId();
    cluster.crash(1);
    cluster.crash(2);
    cluster.runNanos(60 * SECOND);
    return region;
  }

  @Test
  void twoSurvivorsOfFiveElectTheOneWithTheLongerLog() {
    try (SimCluster cluster = cluster(91, 5)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      RegionHeartbeatRequest location = ReplicationTest.locate(cluster, "a");
      Region region = location.getRegion();
      int behind = (cluster.indexOf(location.getLeader().getStoreId()) + 1) % 5;
      int ahead = (behind + 1) % 5;
      for (int i = 0; i < 5; i++) {
        if (i != behind) {
          cluster.network().cutBoth(cluster.storeId(behind), cluster.storeId(i));
        }
      }
      client.put("a", "2");
      int[] failed = new int[3];
      for (int i = 0, count = 0; i < 5; i++) {
        if (i != behind && i != ahead) {
          cluster.crash(i);
          failed[count++] = i;
        }
      }
      cluster.network().heal();
      StoreReport firstAttempt =
          runPlan(cluster, behind, forceLeaderPlan(cluster, region.getId(), failed));
      assertThat(peerReport(firstAttempt, region.getId()).getIsForceLeader())
          .as("the one with the shorter log is not elected")
          .isFalse();
      runPlan(cluster, behind, RecoveryPlan.newBuilder());
      StoreReport forced =
          runPlan(cluster, ahead, forceLeaderPlan(cluster, region.getId(), failed));
      assertThat(peerReport(forced, region.getId()).getIsForceLeader()).isTrue();
      runPlan(cluster, ahead, demotePlan(cluster, region, failed));
      client.put("b", "3");
      assertThat(client.get("a") + client.get("b")).isEqualTo("23");
      assertThat(cluster.store(behind).failure()).isEmpty();
    }
  }

  @Test
  void aMergeSourceDoesNotDeposeItsTargetsForcedLeader() {
    RaftstoreConfig config = RaftstoreConfig.defaults().with("raftstore.apply-pool-size", 11);
    try (SimCluster cluster = new SimCluster(91, 5, config, directory)) {
      new SimClient(cluster).put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      MergeTest.split(cluster, "a", "m");
      cluster.runNanos(5 * SECOND);
      long source = ReplicationTest.locate(cluster, "a").getRegion().getId();
      Region target = ReplicationTest.locate(cluster, "z").getRegion();
      ReplicationTest.transferLeader(cluster, target.getId(), target.getPeers(4));
      cluster.runNanos(5 * SECOND);
      cluster.latency(4).stall("apply-" + RegionSpread.indexOf(source, 11));
      MergeTest.sendMergeOperator(cluster, "a", "z");
      cluster.runNanos(2 * SECOND);
      cluster.crash(2);
      cluster.crash(3);
      cluster.crash(4);
      cluster.runNanos(60 * SECOND);
      runPlan(cluster, 0, forceLeaderPlan(cluster, source, 2, 3, 4));
      StoreReport forced = runPlan(cluster, 1, forceLeaderPlan(cluster, target.getId(), 2, 3, 4));

      assertThat(peerReport(forced, target.getId()).getIsForceLeader()).isTrue();
      Store leader = cluster.store(1);
      assertThat(
              cluster.runUntil(
                  () ->
                      !target
                          .getPeers(1)
                          .equals(leader.region(target.getId()).orElseThrow().leader()),
                  60 * SECOND))
          .as("deposed")
          .isFalse();
    }
  }

  @Test
  void anEmptyPlanEndsAForcedLeadership() {
    try (SimCluster cluster = cluster(92, 3)) {
      SimClient client = new SimClient(cluster);
      long region = crashTwoOfThree(cluster, client);
      StoreReport forced = runPlan(cluster, 0, forceLeaderPlan(cluster, region, 1, 2));
      assertThat(peerReport(forced, region).getIsForceLeader()).isTrue();
      StoreReport kept =
          runPlan(
              cluster,
              0,
              RecoveryPlan.newBuilder().setForceLeader(ForceLeader.getDefaultInstance()));
      assertThat(peerReport(kept, region).getIsForceLeader())
          .as("an empty ForceLeader keeps it")
          .isTrue();
      StoreReport ended = runPlan(cluster, 0, RecoveryPlan.newBuilder());
      assertThat(peerReport(ended, region).getIsForceLeader()).isFalse();
      cluster.runNanos(60 * SECOND);
      assertThat(cluster.store(0).region(region).orElseThrow().leader()).isNull();
      cluster.start(1);
      client.put("a", "2");
      assertThat(client.get("a")).as("with a quorum restored").isEqualTo("2");
    }
  }

  @Test
  void aForcedLeaderStepsDownIfPdAbandonsTheRecovery() {
    try (SimCluster cluster = cluster(94, 3)) {
      SimClient client = new SimClient(cluster);
      long region = crashTwoOfThree(cluster, client);
      runPlan(cluster, 0, forceLeaderPlan(cluster, region, 1, 2));
      cluster.runNanos(300 * SECOND);
      assertThat(cluster.store(0).region(region).orElseThrow().isLeader()).isTrue();
      cluster.runNanos(400 * SECOND);
      assertThat(cluster.store(0).region(region).orElseThrow().leader()).isNull();
    }
  }

  @Test
  void lostRangesAreRecreatedEmptyAndStalePeersAreTombstoned() {
    try (SimCluster cluster = cluster(93, 2)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      RegionHeartbeatRequest location = ReplicationTest.locate(cluster, "a");
      long lost = location.getRegion().getId();
      StoreReport tombstoned =
          runPlan(cluster, 0, RecoveryPlan.newBuilder().addTombstones(lost).addTombstones(4711));
      assertThat(tombstoned.getPeerReportsList()).isEmpty();
      cluster.runNanos(SECOND);

      Region region =
          Region.newBuilder()
              .setId(cluster.pd().allocId())
              .setRegionEpoch(RegionEpoch.newBuilder().setVersion(100).setConfVer(100))
              .setStartKey(ByteString.EMPTY)
              .addPeers(
                  Peer.newBuilder().setId(cluster.pd().allocId()).setStoreId(cluster.storeId(0)))
              .build();
      runPlan(cluster, 0, RecoveryPlan.newBuilder().addCreates(region));
      assertThat(cluster.runUntil(() -> isLeader(cluster, region.getId()), 30 * SECOND)).isTrue();
      client.put("b", "2");
      assertThat(client.get("b")).isEqualTo("2");
      assertThat(client.get("a")).as("its data is lost").isEmpty();
      Region duplicate = region.toBuilder().setId(cluster.pd().allocId()).build();
      StoreReport afterDuplicate =
          runPlan(cluster, 0, RecoveryPlan.newBuilder().addCreates(duplicate));
      assertThat(afterDuplicate.getPeerReportsList())
          .as("the range already has a region")
          .hasSize(1);
      cluster.crash(0);
      cluster.start(0);
      assertThat(client.get("b")).as("after a restart").isEqualTo("2");
    }
  }

  @Test
  void aFailoverToAnOlderPdKeepsTheRowsOfStoppedPeers() {
    try (SimCluster cluster = cluster(93, 1)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      Region stopped = ReplicationTest.locate(cluster, "a").getRegion();
      cluster.pd().keepRemnants(true);
      runPlan(cluster, 0, RecoveryPlan.newBuilder().addTombstones(stopped.getId()));
      cluster.runNanos(SECOND);

      cluster.pd().keepRemnants(false);
      cluster.crash(0);
      cluster.start(0);
      cluster.runNanos(60 * SECOND);

      cluster.pd().keepRemnants(true);
      Region.Builder region = stopped.toBuilder().setId(cluster.pd().allocId());
      region.getRegionEpochBuilder().setVersion(1000);
      region.getPeersBuilder(0).setId(cluster.pd().allocId());
      runPlan(cluster, 0, RecoveryPlan.newBuilder().addCreates(region));
      assertThat(cluster.runUntil(() -> isLeader(cluster, region.getId()), 30 * SECOND)).isTrue();
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  @Test
  void aStoppedUninitializedPeerIsNotCreatedAgain() {
    try (SimCluster cluster = cluster(93, 2)) {
      new SimClient(cluster).put("a", "1");
      cluster.pd().keepRemnants(true);
      cluster.network().corruptSnapshots(true);
      long id = ReplicationTest.locate(cluster, "a").getRegion().getId();
      Peer learner =
          Peer.newBuilder()
              .setId(cluster.pd().allocId())
              .setStoreId(cluster.storeId(1))
              .setRole(PeerRole.Learner)
              .build();
      ReplicationTest.changePeer(cluster, id, ConfChangeType.AddLearnerNode, learner);
      assertThat(cluster.runUntil(() -> cluster.hasPeer(1, id), 70 * SECOND)).isTrue();
      assertThat(runPlan(cluster, 1, RecoveryPlan.newBuilder()).getRanges().getUninitializedList())
          .containsExactly(id);

      runPlan(cluster, 1, RecoveryPlan.newBuilder().addTombstones(id));
      cluster.crash(1);
      cluster.start(1);

      assertThat(cluster.runUntil(() -> cluster.hasPeer(1, id), 60 * SECOND)).isFalse();
      assertThat(runPlan(cluster, 1, RecoveryPlan.newBuilder()).getRanges().getStoppedPeersList())
          .containsExactly(learner.getId());
    }
  }

  private static boolean isLeader(SimCluster cluster, long regionId) {
    return cluster.store(0).region(regionId).map(RegionStatus::isLeader).orElse(false);
  }
}
