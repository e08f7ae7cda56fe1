package io.rutile.store;

import static io.rutile.store.ReplicationTest.awaitEqualReplicas;
import static io.rutile.store.ReplicationTest.isolate;
import static io.rutile.store.ReplicationTest.locate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.errorpb.NotLeader;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrorException;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Elections, leases and hibernation under store liveness. */
class FailoverTest extends LivenessScenario {
  private static final String TIMEOUT = "raftstore.store-liveness-timeout";

  @ParameterizedTest
  @EnumSource
  void anotherStoreLeadsWithinASecondAndAHalf(Fault fault) {
    start(3, DEFAULTS);
    client.put("b", "2");
    long term = term();
    injectFault(fault);
    assertThat(nanosToNextLeader()).isLessThan(fault == Fault.UNFIT ? 50 * MILLI : FAILOVER_NANOS);
    assertThat(term()).isEqualTo(term + 1);
    client.put("c", "3");
    assertThat(client.get("b")).isEqualTo("2");
  }

  @Test
  @Tag("night")
  void hibernatingRegionsFailOverInOneElectionEachAndHibernateAgain() {
    start(3, DEFAULTS);
    int regions = 400;
    Region initialRegion = locate(cluster, "a").getRegion();
    List<byte[]> keys =
        IntStream.range(1, regions)
            .mapToObj(i -> KeyCodec.encode(SimClient.bytes("k" + (1000 + i))))
            .toList();
    cluster.store(0).splitRegion(initialRegion.getId(), initialRegion.getRegionEpoch(), keys);
    await(
        () -> leaderCount(0) == regions && hibernates(0) && hibernates(1) && hibernates(2),
        60 * SECOND);
    long terms = sumOfTerms(1);

    cluster.crash(0);
    cluster.runNanos(FAILOVER_NANOS);
    assertThat(leaderCount(1) + leaderCount(2)).isEqualTo(regions);
    assertThat(sumOfTerms(1)).isEqualTo(terms + regions);
    assertThat(leaderCount(1)).isBetween(regions * 2L / 5, regions * 3L / 5);

    cluster.runNanos(20 * SECOND);
    assertThat(hibernates(1) && hibernates(2)).as("hibernating despite the down peer").isTrue();

    cluster.start(0);
    cluster.runNanos(8 * SECOND);
    assertThat(hibernates(0)).as("has heard from every leader").isTrue();
    CompletableFuture<Void> transfersDone =
        cluster.store(1).transferAllLeaders(Duration.ofSeconds(4)).toCompletableFuture();
    await(transfersDone::isDone, 5 * SECOND);
    assertThat(leaderCount(1)).isZero();
  }

  @Test
  @Tag("night")
  void activeRegionsFailOverFirstWhereverTheSweepFindsThem() {
    start(3, DEFAULTS.with("raftstore.store-pool-size", 1));
    int regions = 1200;
    Region initialRegion = locate(cluster, "a").getRegion();
    List<byte[]> keys =
        IntStream.range(1, regions)
            .mapToObj(i -> KeyCodec.encode(SimClient.bytes("k" + (1000 + i))))
            .toList();
    cluster.store(0).splitRegion(initialRegion.getId(), initialRegion.getRegionEpoch(), keys);
    await(() -> locate(cluster, "k9").getRegion().getId() != region(), 5 * SECOND);
    cluster.runNanos(10 * SECOND);
    assertThat(hibernates(1) && hibernates(2)).isTrue();
    List<String> active = IntStream.range(0, 20).mapToObj(i -> "k" + (1030 + 59 * i)).toList();
    active.forEach(key -> client.put(key + "-", "1"));
    cluster.runNanos(10 * MILLI);

    cluster.crash(0);
    await(
        () -> {
          cluster.clock().advanceTo(cluster.clock().monotonicNanos() + 1); // a batch takes time
          return active.stream()
              .map(key -> locate(cluster, key + "-").getLeader())
              .allMatch(leader -> leader.getStoreId() != cluster.storeId(0));
        },
        FAILOVER_NANOS);
    assertThat(leaderCount(1) + leaderCount(2)).isLessThan(regions / 2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aClientsRequestStartsAnElectionBeforeTheSweepReachesThePeer(int asked) {
    startAndHibernate();
    RegionHeartbeatRequest report = locate(cluster, "a");
    Peer follower = cluster.store(asked).region(region()).orElseThrow().peer();
    forEachOtherStore(i -> cluster.latency(i).stall("store-loop"));
    // The request is queued ahead of the liveness change that starts the sweep.
    cluster
        .store(asked)
        .snapshot(
            SimClient.context(report.toBuilder().setLeader(follower).build()), ReadGuard.LEADER);
    cluster.crash(0);
    cluster.runNanos(FAILOVER_NANOS);

    cluster.latency(asked).resume("store-loop");
    cluster.runNanos(20 * MILLI);
    cluster.latency(3 - asked).resume("store-loop");
    assertThat(nanosToNextLeader()).isLessThan(100 * MILLI);
    assertThat(leader()).isEqualTo(asked);
  }

  @Test
  void aSuspendedLeaderTellsObserversAndRefusesAdminRequests() {
    List<Long> suspended = new ArrayList<>();
    RegionObserver observer =
        new RegionObserver() {
          @Override
          public void onLeaderSuspended(Region region) {
            suspended.add(region.getId());
          }
        };
    upperLayer =
        new SimCluster.UpperLayer() {
          @Override
          public List<RegionObserver> observers() {
            return List.of(observer);
          }
        };
    startAndHibernate();
    Region region = locate(cluster, "a").getRegion();
    assertThat(suspended).isEmpty();
    isolate(cluster, 0);
    cluster.runNanos(FAILOVER_NANOS);

    Store store = cluster.store(0);
    List<byte[]> keys = List.of(KeyCodec.encode(SimClient.bytes("k")));
    List<CompletableFuture<?>> requests =
        List.of(
            store.splitRegion(region.getId(), region.getRegionEpoch(), keys).toCompletableFuture(),
            store.awaitApplied(region).toCompletableFuture());
    for (CompletableFuture<?> request : requests) {
      await(request::isDone, 100 * MILLI);
      assertThat(((RegionErrorException) request.exceptionNow()).error().hasNotLeader()).isTrue();
    }
    assertThat(suspended).containsOnly(region.getId());
  }

  @Test
  void followerCrashDoesNotWakeRegionsAndFollowerCatchesUpAfterRestart() {
    start(3, DEFAULTS);
    await(() -> hibernates(0) && hibernates(1) && hibernates(2), 60 * SECOND);
    long sent = cluster.network().sentCount();
    cluster.crash(2);
    cluster.store(0).onStoreUnreachable(cluster.storeId(2));
    cluster.runNanos(5 * SECOND);
    assertThat(cluster.network().sentCount()).isEqualTo(sent);
    assertThat(cluster.store(0).liveness().view().downStores()).containsExactly(cluster.storeId(2));

    client.put("b", "2");
    await(() -> !hibernates(0), 2 * SECOND);
    await(() -> hibernates(0) && hibernates(1), 60 * SECOND);
    cluster.start(2);
    await(() -> ReplicationTest.dump(cluster, 2).size() == 2, 3 * SECOND);
    awaitEqualReplicas(cluster);
  }

  @Test
  void hibernatedRegionFailsOverWhenTheLeadersStoreLoopHangs() {
    startAndHibernate();
    cluster.latency(0).stall("store-loop");
    await(() -> leader() != 0, 12 * SECOND);
    cluster.latency(0).resume("store-loop");
  }

  @Test
  void hibernatedRegionFailsOverWhenTheLeadersRaftConnectionsBreak() {
    startAndHibernate();
    forEachOtherStore(i -> {
      cluster.network().cutRaft(cluster.storeId(0), cluster.storeId(i));
      cluster.network().cutRaft(cluster.storeId(i), cluster.storeId(0));
      cluster.store(i).onStoreUnreachable(cluster.storeId(0));
    });
    await(() -> leader() != 0, 17 * SECOND);
  }

  @Test
  void hibernatedFollowersElectALeaderWithoutLivenessBetweenThem() {
    startAndHibernate();
    cluster.network().cutHeartbeats(cluster.storeId(1), cluster.storeId(2));
    cluster.runNanos(2 * SECOND);
    cluster.crash(0);
    await(() -> leader() != 0, 26 * SECOND);
  }

  @Test
  void followersThatWakeOnTheirOwnDoNotDeposeALiveLeader() {
    startAndHibernate();
    long term = term();
    forEachOtherStore(i -> cluster.store(i).onStoreUnreachable(cluster.storeId(0)));
    cluster.runNanos(40 * SECOND);
    assertThat(term()).isEqualTo(term);
    assertThat(hibernates(0) && hibernates(1) && hibernates(2)).isTrue();
  }

  @Test
  void regionHibernatesDespiteALateFollowerResponse() {
    startAndHibernate();
    client.put("b", "2");
    cluster.runNanos(SECOND);
    cluster.latency(2).stall("store-loop");
    cluster.runNanos(2 * SECOND);
    cluster.network().cutRaft(cluster.storeId(0), cluster.storeId(2));
    cluster.runNanos(4 * SECOND);
    cluster.latency(2).resume("store-loop");
    await(() -> hibernates(0), 2 * SECOND);
  }

  @Test
  void oneBrokenLinkDoesNotWakeRegions() {
    startAndHibernate();
    long sent = cluster.network().sentCount();
    cluster.network().cutBoth(cluster.storeId(0), cluster.storeId(2));
    cluster.runNanos(2 * SECOND);
    cluster.store(2).onStoreUnreachable(cluster.storeId(0));
    cluster.runNanos(30 * SECOND);
    assertThat(cluster.network().sentCount()).isEqualTo(sent);
  }

  @Test
  void anIdleRegionThatStaysAwakeStopsTruncatingItsLog() {
    start(3, DEFAULTS.with("raftstore.hibernate-regions", false));
    cluster.runNanos(40 * SECOND);
    long applied = cluster.store(0).regions().getFirst().appliedIndex();
    cluster.runNanos(40 * SECOND);
    assertThat(cluster.store(0).regions().getFirst().appliedIndex()).isEqualTo(applied);
  }

  @Test
  void singleWriteCostsOneHeartbeatRoundAndReadsSendNoMessages() {
    start(3, DEFAULTS);
    cluster.runNanos(20 * SECOND);
    long sent = cluster.network().sentCount();
    client.put("b", "2");
    cluster.runNanos(20 * SECOND);
    assertThat(cluster.network().sentCount() - sent).isEqualTo(8);
    assertThat(ReplicationTest.dump(cluster, 2)).hasSize(2);
    assertThat(client.get("b")).isEqualTo("2");
    cluster.runNanos(20 * SECOND);
    assertThat(cluster.network().sentCount() - sent).isEqualTo(8);
    assertThat(hibernates(0) && hibernates(1) && hibernates(2)).isTrue();
  }

  @Test
  void hibernatedLeaseExpiresBeforeSuspectingFollowersCanVote() {
    start(3, DEFAULTS);
    cluster.runNanos(60 * SECOND);
    assertThat(cluster.hasLease(0, region())).isTrue();
    forEachOtherStore(i -> cluster.network().cutRaft(cluster.storeId(i), cluster.storeId(0)));
    forEachOtherStore(i -> cluster.store(i).onStoreUnreachable(cluster.storeId(0)));
    await(() -> !cluster.hasLease(0, region()), 15 * SECOND);
    assertThat(leaderCount(1) + leaderCount(2)).isZero();
    await(() -> leaderCount(1) + leaderCount(2) == 1, 60 * SECOND);
    assertThat(leaderCount(0)).as("unaware of the election").isOne();
    assertThat(cluster.hasLease(0, region())).isFalse();
  }

  @Test
  void aHibernatedRegionWakesWhenItIsReadOften() {
    start(3, DEFAULTS);
    cluster.runNanos(20 * SECOND);
    assertThat(hibernates(0)).isTrue();
    for (int i = 0; i < 120; i++) {
      IntStream.range(0, 60).forEach(_ -> client.get("a"));
      cluster.runNanos(100 * MILLI);
    }
    assertThat(hibernates(0)).isFalse();
    await(() -> hibernates(0), 10 * SECOND);
  }

  @Test
  void oneLogTruncationDoesNotCauseTheNext() {
    start(
        3,
        DEFAULTS
            .with("raftstore.raft-log-gc-threshold", 1)
            .with("raftstore.hibernate-regions", false));
    cluster.runNanos(30 * SECOND);
    long applied = cluster.store(0).region(region()).orElseThrow().appliedIndex();
    cluster.runNanos(60 * SECOND);
    assertThat(cluster.store(0).region(region()).orElseThrow().appliedIndex()).isEqualTo(applied);
  }

  @Test
  void aRegionThatIsReadOftenKeepsItsLease() {
    start(3, DEFAULTS);
    for (int i = 0; i < 400; i++) {
      assertThat(i < 100 || cluster.hasLease(0, region())).isTrue();
      IntStream.range(0, 60).forEach(_ -> client.get("a"));
      cluster.runNanos(100 * MILLI);
    }
  }

  @Test
  void idleRegionHibernatesAndCanTransferLeadershipAfterFollowersRestart() {
    start(3, DEFAULTS);
    for (int follower = 1; follower <= 2; follower++) {
      cluster.store(0).onStoreUnreachable(cluster.storeId(follower));
      restart(follower, DEFAULTS);
      cluster.runNanos(20 * SECOND);
    }
    assertThat(hibernates(0) && hibernates(1) && hibernates(2)).isTrue();
    CompletableFuture<Void> transfersDone =
        cluster.store(0).transferAllLeaders(Duration.ofSeconds(4)).toCompletableFuture();
    await(transfersDone::isDone, 5 * SECOND);
    assertThat(leaderCount(0)).isZero();
  }

  @Test
  void aStoreWithoutAReplicaDoesNotAffectTheLease() {
    start(4, DEFAULTS);
    Peer removedPeer = locate(cluster, "a").getRegion().getPeersList().getLast();
    ReplicationTest.changePeer(cluster, region(), ConfChangeType.RemoveNode, removedPeer);
    cluster.runNanos(20 * SECOND);
    client.put("b", "2");
    cluster.crash(cluster.indexOf(removedPeer.getStoreId()));
    assertThat(cluster.runUntil(() -> !cluster.hasLease(0, region()), 5 * SECOND)).isFalse();
    assertThat(cluster.store(0).liveness().view().downStores()).as("forgotten").isEmpty();
  }

  @Test
  void theLeaseIsRenewedWithoutADeadFollower() {
    start(3, DEFAULTS);
    cluster.crash(2);
    cluster.runNanos(FAILOVER_NANOS);
    assertThat(client.get("a")).isEqualTo("1");
    assertThat(cluster.hasLease(0, region())).isTrue();
  }

  @Test
  void theFollowerWithTheLongerLogWinsWithoutDelay() {
    for (int laggingStore = 1; laggingStore <= 2; laggingStore++) {
      stop();
      start(3, DEFAULTS);
      cluster.network().cutRaft(cluster.storeId(0), cluster.storeId(laggingStore));
      client.put("b", "2");
      cluster.crash(0);
      assertThat(nanosToNextLeader()).isLessThan(1_300 * MILLI);
      assertThat(leader()).isEqualTo(3 - laggingStore);
    }
  }

  @Test
  void fiveReplicasSurviveTwoCrashes() {
    start(5, DEFAULTS);
    cluster.crash(0);
    cluster.crash(3);
    assertThat(nanosToNextLeader()).isLessThan(FAILOVER_NANOS);
  }

  @Test
  void isolatedLeaderFailsPendingRequestsPromptly() {
    start(3, DEFAULTS);
    RegionHeartbeatRequest oldLocation = locate(cluster, "a");
    isolate(cluster, 0);
    CompletableFuture<?> write = client.tryPut("b", "2");
    await(() -> !cluster.hasLease(0, region()), SECOND);
    CompletableFuture<?> read =
        cluster
            .store(0)
            .snapshot(SimClient.context(oldLocation), ReadGuard.LEADER)
            .toCompletableFuture();
    cluster.runNanos(1_200 * MILLI);
    assertThat(((RegionErrorException) read.exceptionNow()).error().hasNotLeader()).isTrue();
    assertThat(((RegionErrorException) write.exceptionNow()).error().hasUndeterminedResult())
        .isTrue();
  }

  @Test
  void aLeaderGivesUpItsTermBeforeItFailsAWriteAsUndetermined() {
    start(3, DEFAULTS);
    long term = term();
    long region = region();
    forEachOtherStore(i -> cluster.pause(i));
    CompletableFuture<Boolean> leadingAtFailure =
        client
            .tryPut("b", "2")
            .handle((_, _) -> cluster.store(0).region(region).orElseThrow().isLeader());
    await(leadingAtFailure::isDone, 3 * SECOND);
    assertThat(leadingAtFailure).isCompletedWithValue(false);

    forEachOtherStore(i -> cluster.resume(i));
    await(() -> term() > term, 2 * SECOND);
    assertWritable();
  }

  /** A command would otherwise write from that snapshot once the peer leads again. */
  @Test
  void aDeposedLeaderFailsTheReadsThatWaitForApply() {
    start(3, DEFAULTS);
    RegionHeartbeatRequest location = locate(cluster, "a");
    cluster.latency(0).stall("apply");
    var _ = client.tryPut("b", "2");
    cluster.pause(2);
    await(() -> !cluster.hasLease(0, region()), 2 * SECOND);
    CompletableFuture<?> read =
        cluster
            .store(0)
            .snapshot(SimClient.context(location), ReadGuard.LEADER)
            .toCompletableFuture();
    cluster.runNanos(SECOND / 2);
    assertThat(read).isNotDone();

    cluster.resume(2);
    ReplicationTest.transferLeader(cluster, region(), location.getRegion().getPeers(1));
    await(() -> cluster.ledTerm(0, region()) == 0, 5 * SECOND);
    assertThat(read).isCompletedExceptionally();
    assertThat(((RegionErrorException) read.exceptionNow()).error().hasNotLeader()).isTrue();
    cluster.latency(0).resume("apply");
  }

  @Test
  void pausedFollowerDoesNotSuspectOtherStores() {
    start(3, DEFAULTS);
    long term = term();
    cluster.pause(2);
    cluster.runNanos(5 * SECOND);
    cluster.resume(2);
    assertStableLeader(term);
  }

  @Test
  void aPauseOfAllStoresCausesNoElection() {
    start(3, DEFAULTS);
    long term = term();
    pauseFirstStores(3, 5 * SECOND);
    assertStableLeader(term);
  }

  @Test
  void aLeaderThatLostItsSupportIsReplacedIfItsStoreReturnsUnableToLead() {
    start(3, DEFAULTS);
    forEachOtherStore(i -> cluster.latency(i).stall("store-loop"));
    isolate(cluster, 0);
    cluster.runNanos(FAILOVER_NANOS);
    cluster.latency(0).stall("store-loop");
    cluster.network().heal();
    cluster.runNanos(SECOND);
    forEachOtherStore(i -> cluster.latency(i).resume("store-loop"));
    assertThat(nanosToNextLeader()).isLessThan(SECOND);
    cluster.latency(0).resume("store-loop");
  }

  @Test
  void aStoreThatReturnsBeforeTheElectionKeepsItsLeader() {
    startAndHibernate();
    long term = term();
    forEachOtherStore(i -> cluster.latency(i).stall("store-loop"));
    cluster.latency(0).stall("store-loop");
    stall(0, 2 * SECOND);
    forEachOtherStore(i -> cluster.latency(i).resume("store-loop"));
    cluster.runNanos(2 * SECOND);
    cluster.latency(0).resume("store-loop");
    assertStableLeader(term);
  }

  @Test
  void aLeaderThatSteppedDownCampaignsAsSoonAsItHasAQuorumAndAClientAsks() {
    startAndHibernate();
    RegionHeartbeatRequest oldLocation = locate(cluster, "a");
    cluster.crash(2);
    isolate(cluster, 0);
    await(() -> leaderCount(0) == 0, 23 * SECOND);
    cluster.network().heal();
    await(() -> cluster.store(0).liveness().view().downStores().size() == 1, SECOND);
    cluster.runNanos(20 * MILLI);
    CompletableFuture<?> read =
        cluster
            .store(0)
            .snapshot(SimClient.context(oldLocation), ReadGuard.LEADER)
            .toCompletableFuture();
    assertThat(nanosToNextLeader()).isLessThan(100 * MILLI);
    assertThat(leader()).isZero();
    assertThat(read).isCompletedExceptionally();
  }

  @Test
  void oneBrokenLinkCausesNoElection() {
    start(3, DEFAULTS);
    long term = term();
    cluster.network().cutBoth(cluster.storeId(0), cluster.storeId(1));
    assertStableLeader(term);
  }

  @Test
  void unhealthyStoreKeepsItsLeadersIfNoOtherCanBeElected() {
    start(3, DEFAULTS);
    long term = term();
    cluster.crash(2);
    cluster.runNanos(2 * SECOND);
    cluster.store(0).liveness().setUnfit(true);
    assertStableLeader(term);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void aLeaderWithoutSupportRefusesRequestsAndResumesWithoutAnElection(int replicas) {
    start(replicas, DEFAULTS);
    long term = term();
    IntStream.range(replicas / 2 + 1, replicas).forEach(cluster::crash);
    cluster.pause(1);
    cluster.runNanos(2 * SECOND);
    CompletableFuture<?> write = client.tryPut("b", "2");
    await(write::isDone, MILLI);
    NotLeader refusal = ((RegionErrorException) write.exceptionNow()).error().getNotLeader();
    assertThat(refusal).isEqualTo(NotLeader.newBuilder().setRegionId(region()).build());

    cluster.resume(1);
    cluster.runNanos(300 * MILLI);
    assertWritable();
    assertStableLeader(term);
  }

  @Test
  void aStopDoesNotWaitForALeaderWithoutSupport() {
    start(3, DEFAULTS);
    isolate(cluster, 0);
    cluster.runNanos(FAILOVER_NANOS);
    CompletableFuture<Void> transfersDone =
        cluster.store(0).transferAllLeaders(Duration.ofSeconds(4)).toCompletableFuture();
    await(transfersDone::isDone, 2 * SECOND);
  }

  @Test
  void aBareMajorityOfFiveElectsALeaderSoonAfterALongStall() {
    start(5, DEFAULTS);
    cluster.crash(3);
    cluster.crash(4);
    cluster.pause(1);
    await(() -> leaderCount(0) == 0, 23 * SECOND);
    cluster.resume(1);
    assertThat(nanosToNextLeader()).isLessThan(2 * SECOND);
  }

  @Test
  void raftsTimersDecideIfOnlyTheLivenessConnectionsAreBroken() {
    start(3, DEFAULTS);
    for (int from = 0; from < 3; from++) {
      for (int to = 0; to < 3; to++) {
        cluster.network().cutHeartbeats(cluster.storeId(from), cluster.storeId(to));
      }
    }
    assertThat(nanosToNextLeader()).isGreaterThan(8 * SECOND);
    cluster.runNanos(30 * SECOND);
    assertWritable();
  }

  @Test
  void aLearnerWithoutLivenessDelaysNoFailoverUntilItIsPromoted() {
    start(3, DEFAULTS);
    int added = cluster.add(DEFAULTS.with(TIMEOUT, "0s"));
    cluster.start(added);
    Peer.Builder peer =
        Peer.newBuilder().setId(cluster.pd().allocId()).setStoreId(cluster.storeId(added));
    ReplicationTest.changePeer(
        cluster, region(), ConfChangeType.AddLearnerNode, peer.setRole(PeerRole.Learner).build());
    cluster.runNanos(5 * SECOND);
    await(() -> hibernates(0) && hibernates(1) && hibernates(added), 30 * SECOND);
    cluster.crash(0);
    assertThat(nanosToNextLeader()).isLessThan(FAILOVER_NANOS);

    cluster.start(0);
    cluster.runNanos(11 * SECOND);
    ReplicationTest.changePeer(
        cluster, region(), ConfChangeType.AddNode, peer.setRole(PeerRole.Voter).build());
    cluster.runNanos(SECOND);
    client.put("b", "2");
    int leader = leader();
    isolate(cluster, leader);
    cluster.runNanos(5 * SECOND);
    assertThat(cluster.hasLease(leader, region())).as("rests on Raft's timers").isTrue();
    assertThat(leader()).isEqualTo(leader);
  }

  @Test
  void aHibernatedLeaderWakesForALearnerThatStartsLateAndLacksLiveness() {
    start(3, DEFAULTS);
    int added = cluster.add(DEFAULTS.with(TIMEOUT, "0s"));
    cluster.start(added);
    cluster.crash(added);
    Peer.Builder peer =
        Peer.newBuilder().setId(cluster.pd().allocId()).setStoreId(cluster.storeId(added));
    ReplicationTest.changePeer(
        cluster, region(), ConfChangeType.AddLearnerNode, peer.setRole(PeerRole.Learner).build());
    cluster.runNanos(15 * SECOND);
    assertThat(hibernates(0)).isTrue();

    cluster.start(added);

    await(() -> cluster.store(added).region(region()).isPresent(), 10 * SECOND);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anUnfitStoreCountsNeitherRemovedStoresNorLearnersWithoutLiveness(boolean removed) {
    start(4, DEFAULTS);
    Peer extra = locate(cluster, "a").getRegion().getPeersList().getLast();
    int store = cluster.indexOf(extra.getStoreId());
    ReplicationTest.changePeer(
        cluster,
        region(),
        ConfChangeType.AddLearnerNode,
        extra.toBuilder().setRole(PeerRole.Learner).build());
    cluster.runNanos(SECOND);
    if (removed) {
      ReplicationTest.changePeer(cluster, region(), ConfChangeType.RemoveNode, extra);
      cluster.runNanos(SECOND);
      cluster.crash(store);
    } else {
      restart(store, DEFAULTS.with(TIMEOUT, "0s"));
    }
    cluster.runNanos(3 * SECOND);
    injectFault(Fault.UNFIT);
    assertThat(nanosToNextLeader()).isLessThan(50 * MILLI);
  }

  @Test
  void regionUsesRaftTimersIfOneStoreDisablesLiveness() {
    start(3, DEFAULTS);
    restart(2, DEFAULTS.with(TIMEOUT, "0s"));
    cluster.runNanos(11 * SECOND);
    client.put("b", "2");
    isolate(cluster, 0);
    cluster.runNanos(5 * SECOND);
    assertThat(cluster.hasLease(0, region())).isTrue();
    assertThat(nanosToNextLeader()).isGreaterThan(4 * SECOND);
  }

  @Test
  void aTransferWithoutLivenessLetsWritesInFlightSucceed() {
    start(5, DEFAULTS.with(TIMEOUT, "0s"));
    IntStream.range(2, 5).forEach(i -> cluster.latency(i).stall("store-loop"));
    CompletableFuture<?> write = client.tryPut("b", "2");
    Peer target = cluster.store(1).region(region()).orElseThrow().peer();
    ReplicationTest.transferLeader(cluster, region(), target);
    await(() -> leaderCount(0) == 0, SECOND);
    IntStream.range(2, 5).forEach(i -> cluster.latency(i).resume("store-loop"));
    await(write::isDone, SECOND);
    assertThat(write).isCompleted();
  }

  @Test
  void restartedVoterWithholdsVotesUntilItsEarlierSupportExpires() {
    start(3, DEFAULTS);
    restart(2, DEFAULTS);
    cluster.runNanos(3 * SECOND);
    cluster.crash(0);
    assertThat(nanosToNextLeader()).isBetween(6 * SECOND, 8 * SECOND);
  }

  @Test
  void storesWithDifferentTimeoutsUseTheLongerOne() {
    start(3, DEFAULTS);
    restart(2, DEFAULTS.with(TIMEOUT, "5s"));
    assertStableLeader(term());
    assertThat(cluster.store(0).liveness().view().downStores()).isEmpty();
    cluster.crash(0);
    assertThat(nanosToNextLeader()).isBetween(4_500 * MILLI, 6_500 * MILLI);
  }

  @Test
  void tunedRaftTimersTurnLivenessOffUnlessItIsSetToo() {
    RaftstoreConfig tuned = DEFAULTS.with("raftstore.raft-election-timeout-ticks", 30);
    assertThat(DEFAULTS.election().livenessTimeout()).isEqualTo(Duration.ofSeconds(1));
    assertThat(tuned.election().livenessTimeout()).isZero();
    assertThat(tuned.with(TIMEOUT, "3s").election().livenessTimeout()).hasSeconds(3);
    assertThatThrownBy(() -> DEFAULTS.with(TIMEOUT, "5ms")).hasMessageContaining("at least 100ms");
  }
}
