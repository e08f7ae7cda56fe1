package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.RaftLog;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.WriteBatchData;
import io.rutile.store.apply.FlashbackRules;
import io.rutile.store.apply.WriteFlags;
import io.rutile.store.heal.HashComparison;
import io.rutile.store.heal.ScrubStatus;
import io.rutile.store.heal.Scrubber;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rutile stores share regions with stores that behave like TiKV or TiFlash. */
class MixedClusterSimTest {
  private static final long SECOND = SimClient.SECOND;
  private static final int TIKV = 0;

  @TempDir Path directory;

  private static void transferLeaderTo(SimCluster cluster, int store) {
    for (int tries = 0; tries < 20; tries++) {
      RegionHeartbeatRequest location = ReplicationTest.locate(cluster, "a");
      if (location.getLeader().getStoreId() == cluster.storeId(store)) {
        return;
      }
      Region region = location.getRegion();
      Peer target =
          region.getPeersList().stream()
              .filter(peer -> peer.getStoreId() == cluster.storeId(store))
              .findFirst()
              .orElseThrow();
      ReplicationTest.transferLeader(cluster, region.getId(), target);
      cluster.runNanos(2 * SECOND);
    }
    throw new AssertionError("store " + store + " did not become leader");
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void regionMovesFromTikvToRutileAndBack(long seed) {
    try (SimCluster cluster = new SimCluster(seed, 3, RaftstoreConfig.defaults(), directory)) {
      cluster.behaveAsTikv(TIKV);
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      assertThat(ReplicationTest.locate(cluster, "a").getLeader().getStoreId())
          .as("the first store bootstrapped the cluster")
          .isEqualTo(cluster.storeId(TIKV));
      cluster.network().setDropAndDuplicateRates(0.02, 0.02);
      ReplicationTest.replicate(cluster, "a");

      transferLeaderTo(cluster, 1);
      client.put("b", "2");
      CompletableFuture<HashComparison> consistencyCheck =
          cluster
              .store(1)
              .checkConsistency(ReplicationTest.locate(cluster, "a").getRegion().getId())
              .toCompletableFuture();
      assertThat(cluster.runUntil(consistencyCheck::isDone, 20 * SECOND)).isTrue();
      assertThat(consistencyCheck.join().expectsResponses())
          .as("TiKV's hash is sent, although GC has never run")
          .isFalse();
      cluster.crash(TIKV);
      client.put("c", "3");
      cluster.start(TIKV);
      cluster.behaveAsTikv(TIKV);
      transferLeaderTo(cluster, TIKV);
      client.put("d", "4");
      transferLeaderTo(cluster, 2);

      cluster.network().heal();
      cluster.runNanos(10 * SECOND);
      for (String key : List.of("a", "b", "c", "d")) {
        assertThat(client.get(key)).isNotEmpty();
      }
      assertThat(ReplicationTest.dump(cluster, TIKV))
          .hasSize(4)
          .isEqualTo(ReplicationTest.dump(cluster, 1))
          .isEqualTo(ReplicationTest.dump(cluster, 2));
    }
  }

  private static int addTikv(SimCluster cluster) {
    int index = cluster.add(RaftstoreConfig.defaults());
    cluster.start(index);
    cluster.behaveAsTikv(index);
    return index;
  }

  /** Adds a store with a learner of the first region, as TiDB's placement rule for TiFlash does. */
  private static int addTiFlash(SimCluster cluster) {
    int index = addTikv(cluster);
    cluster.pd().setLabel(cluster.storeId(index), "engine", "tiflash");
    Peer learner =
        Peer.newBuilder()
            .setId(cluster.pd().allocId())
            .setStoreId(cluster.storeId(index))
            .setRole(PeerRole.Learner)
            .build();
    long regionId = ReplicationTest.locate(cluster, "a").getRegion().getId();
    ReplicationTest.changePeer(cluster, regionId, ConfChangeType.AddLearnerNode, learner);
    assertThat(cluster.runUntil(() -> cluster.hasPeer(index, regionId), 20 * SECOND)).isTrue();
    return index;
  }

  private static ScrubStatus scrub(SimCluster cluster) {
    long leader = ReplicationTest.locate(cluster, "a").getLeader().getStoreId();
    Scrubber scrubber = cluster.store(cluster.indexOf(leader)).scrubber();
    scrubber.request();
    cluster.runNanos(10 * SECOND);
    assertThat(scrubber.status().running()).isFalse();
    return scrubber.status();
  }

  @Test
  void onlyALiveTikvStoreStopsTheScrubsComparisons() {
    try (SimCluster cluster = new SimCluster(7, 3, RaftstoreConfig.defaults(), directory)) {
      new SimClient(cluster).put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      addTiFlash(cluster);
      assertThat(scrub(cluster).regions()).as("with TiFlash").isOne();

      int tikv = addTikv(cluster);
      assertThat(scrub(cluster).regions()).as("with TiKV").isZero();

      cluster.stop(tikv);
      cluster.pd().setState(cluster.storeId(tikv), StoreState.Tombstone);
      assertThat(scrub(cluster).regions()).as("after TiKV's removal").isOne();
    }
  }

  private static CompletionStage<Void> setFlashback(SimCluster cluster, long startTs) {
    RegionHeartbeatRequest region = ReplicationTest.locate(cluster, "z");
    return cluster
        .store(cluster.indexOf(region.getLeader().getStoreId()))
        .setFlashback(SimClient.context(region), startTs);
  }

  /** The commands in the log of the region that holds "z". */
  private static List<RaftCmdRequest> commands(SimCluster cluster) throws Exception {
    long regionId = ReplicationTest.locate(cluster, "z").getRegion().getId();
    RaftLog log = cluster.log(TIKV);
    List<RaftCmdRequest> commands = new ArrayList<>();
    for (long index = log.firstIndex(regionId); index <= log.lastIndex(regionId); index++) {
      Entry entry = Entry.parseFrom(log.entry(regionId, index));
      if (entry.getEntryType() == EntryType.EntryNormal && !entry.getData().isEmpty()) {
        commands.add(RaftCmdRequest.parseFrom(entry.getData()));
      }
    }
    return commands;
  }

  /** TiKV applies an entry only if its flashback flag matches the state of its region. */
  private static void assertTikvAccepts(List<RaftCmdRequest> commands) {
    boolean inFlashback = false;
    for (RaftCmdRequest command : commands) {
      AdminCmdType type = command.getAdminRequest().getCmdType();
      if (FlashbackRules.changesState(type)) {
        inFlashback = type == AdminCmdType.PrepareFlashback;
      } else {
        assertThat((command.getHeader().getFlags() & WriteFlags.FLASHBACK) != 0)
            .as("the flashback flag of %s", command)
            .isEqualTo(inFlashback);
      }
    }
  }

  @Test
  void tikvAcceptsAMergeThatCompletesDuringAFlashback() throws Exception {
    try (SimCluster cluster = new SimCluster(8, 3, RaftstoreConfig.defaults(), directory)) {
      MergeTest.splitInTwo(cluster);
      long target = ReplicationTest.locate(cluster, "z").getRegion().getId();
      long source = ReplicationTest.locate(cluster, "a").getRegion().getId();
      long beforeMerge = cluster.log(TIKV).lastIndex(source);
      MergeTest.sendMergeOperator(cluster, "a", "z");
      while (cluster.log(TIKV).lastIndex(source) == beforeMerge) {
        cluster.step();
      }

      CompletionStage<Void> prepared = setFlashback(cluster, 100);
      cluster.runNanos(10 * SECOND);

      assertThat(prepared).isCompleted();
      assertThat(ReplicationTest.locate(cluster, "a").getRegion().getId()).isEqualTo(target);
      assertTikvAccepts(commands(cluster));
    }
  }

  /** Until it is told, such a learner refuses the target's snapshots. */
  @Test
  void aTiFlashLearnerThatMissedAMergeIsToldTheTargetBeforeIt() {
    try (SimCluster cluster = new SimCluster(1, 3, RaftstoreConfig.defaults(), directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      long tiFlash = cluster.storeId(addTiFlash(cluster));
      MergeTest.split(cluster, "a", "m");
      cluster.runNanos(10 * SECOND);
      Region source = ReplicationTest.locate(cluster, "a").getRegion();
      Region target = ReplicationTest.locate(cluster, "z").getRegion();
      ReplicationTest.isolate(cluster, cluster.indexOf(tiFlash));
      MergeTest.merge(cluster, "a", "z");
      cluster.runNanos(10 * SECOND);
      cluster.crash(cluster.indexOf(tiFlash));
      cluster.network().heal();

      Peer voter = source.getPeers(0);
      RaftMessage.Builder wakeUp =
          RaftMessage.newBuilder()
              .setRegionId(source.getId())
              .setRegionEpoch(source.getRegionEpoch())
              .setFromPeer(source.getPeersList().getLast())
              .setToPeer(voter);
      wakeUp.getExtraMsgBuilder().setType(ExtraMessageType.MsgRegionWakeUp);
      cluster.store(cluster.indexOf(voter.getStoreId())).onRaftMessages(List.of(wakeUp.build()));
      cluster.runNanos(SECOND);

      List<RaftMessage> reports = cluster.network().mergeReportsToTikv();
      assertThat(reports)
          .filteredOn(report -> !report.getIsTombstone())
          .extracting(RaftMessage::getMergeTarget)
          .containsExactly(target);
      assertThat(reports)
          .as("a tombstone with a newer epoch would destroy a peer that the target needs")
          .filteredOn(RaftMessage::getIsTombstone)
          .extracting(RaftMessage::getRegionEpoch)
          .containsExactly(source.getRegionEpoch());
    }
  }

  @Test
  void tikvAndRutileAgreeOnUnsafeRecoveryDuringAFlashback() throws Exception {
    try (SimCluster cluster = new SimCluster(10, 3, RaftstoreConfig.defaults(), directory)) {
      new SimClient(cluster).put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      var _ = setFlashback(cluster, 100);
      cluster.runNanos(SECOND);
      Region region = ReplicationTest.locate(cluster, "a").getRegion();
      cluster.crash(1);
      cluster.crash(2);
      cluster.runNanos(60 * SECOND);

      UnsafeRecoveryTest.runPlan(
          cluster, 0, UnsafeRecoveryTest.forceLeaderPlan(cluster, region.getId(), 1, 2));
      RaftLog log = cluster.log(0);
      long index = log.lastIndex(region.getId()) + 1;
      cluster
          .pd()
          .setRecoveryPlan(
              cluster.storeId(0),
              UnsafeRecoveryTest.demotePlan(cluster, region, 1, 2).setStep(2).build());
      assertThat(cluster.runUntil(() -> log.lastIndex(region.getId()) >= index, 60 * SECOND))
          .isTrue();

      Entry entry = Entry.parseFrom(log.entry(region.getId(), index));
      RaftCmdRequest demotion =
          RaftCmdRequest.parseFrom(ConfChangeV2.parseFrom(entry.getData()).getContext());
      assertThat(demotion.getAdminRequest().getCmdType()).isEqualTo(AdminCmdType.ChangePeerV2);
      assertThat(demotion.getHeader().getFlags())
          .as("Rutile rejects the conf change, and TiKV does so only without the flashback flag")
          .isZero();
    }
  }

  @Test
  void noFlashbackWriteFollowsTheEndOfItsFlashback() throws Exception {
    try (SimCluster cluster = new SimCluster(9, 3, RaftstoreConfig.defaults(), directory)) {
      MergeTest.splitInTwo(cluster);
      var _ = setFlashback(cluster, 100);
      cluster.runNanos(SECOND);
      RegionHeartbeatRequest region = ReplicationTest.locate(cluster, "z");
      Store leader = cluster.store(cluster.indexOf(region.getLeader().getStoreId()));
      Modify put = new Modify.Put(Cf.DEFAULT, SimClient.bytes("z"), SimClient.bytes("old"));
      WriteBatchData write =
          new WriteBatchData(
              List.of(put),
              WriteBatchData.DiskFull.NOT_ALLOWED,
              new WriteBatchData.Flags(false, true));

      CompletionStage<Applied> early = leader.propose(SimClient.context(region), write);
      var _ = setFlashback(cluster, 0);
      CompletionStage<Applied> late = leader.propose(SimClient.context(region), write);
      cluster.runNanos(SECOND);

      assertThat(early).isCompleted();
      assertThat(late).isCompletedExceptionally();
      assertTikvAccepts(commands(cluster));
    }
  }
}
