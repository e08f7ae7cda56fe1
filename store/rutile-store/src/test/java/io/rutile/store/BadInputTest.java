package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.eraftpb.SnapshotMetadata;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RaftSnapshotData;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A store rejects invalid input with a clear error, and loses no data. */
class BadInputTest {
  private static final long SECOND = SimClient.SECOND;
  private static final long FOREIGN_REGION = 9_999;

  @TempDir Path directory;

  private SimCluster cluster(int stores) {
    return new SimCluster(51, stores, RaftstoreConfig.defaults(), directory);
  }

  private static RegionHeartbeatRequest locateRegion(SimCluster cluster, String key) {
    RegionHeartbeatRequest found = cluster.pd().locate(SimClient.bytes(key));
    assertThat(found).isNotNull();
    return found;
  }

  @Test
  void tombstoneStoreFailsToStart() {
    try (SimCluster cluster = cluster(2)) {
      cluster.stop(1);
      cluster.pd().setState(cluster.storeId(1), StoreState.Tombstone);
      assertThatThrownBy(() -> cluster.start(1))
          .isInstanceOf(StoreIdentityException.class)
          .hasMessageContaining("was removed from the cluster");
    }
  }

  @Test
  void aLogThatLostAppliedEntriesPreventsStartup() {
    try (SimCluster cluster = cluster(1)) {
      SimClient client = new SimClient(cluster);
      for (int i = 0; i < 20; i++) {
        client.put("key-" + i, "value");
      }
      long region = locateRegion(cluster, "key-1").getRegion().getId();
      cluster.stop(0);
      RaftLog log = cluster.log(0);
      RaftLogBatch truncation = log.newBatch();
      truncation.reset(region, log.lastIndex(region) - 5);
      log.write(truncation, true);
      assertThatThrownBy(() -> cluster.start(0))
          .isInstanceOf(CorruptionException.class)
          .hasMessageContaining("its Raft log ends at");
    }
  }

  @Test
  void aCorruptSnapshotIsRejectedAndItsRetryIsInstalled() {
    try (SimCluster cluster = cluster(2)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      cluster.network().corruptSnapshots(true);
      Peer learner =
          Peer.newBuilder()
              .setId(cluster.pd().allocId())
              .setStoreId(cluster.storeId(1))
              .setRole(PeerRole.Learner)
              .build();
      cluster
          .pd()
          .sendOperator(
              locateRegion(cluster, "a").getRegion().getId(),
              RegionHeartbeatResponse.newBuilder()
                  .setChangePeer(
                      ChangePeer.newBuilder()
                          .setChangeType(ConfChangeType.AddLearnerNode)
                          .setPeer(learner)));
      cluster.runNanos(30 * SECOND);
      assertThat(locateRegion(cluster, "a").getPendingPeersCount()).isEqualTo(1);
      assertThat(cluster.store(1).regions()).isEmpty();
      assertThat(cluster.store(1).failure()).isEmpty();
      cluster.network().corruptSnapshots(false);
      assertThat(
              cluster.runUntil(
                  () -> locateRegion(cluster, "a").getPendingPeersCount() == 0, 60 * SECOND))
          .as("the snapshot is resent")
          .isTrue();
      assertThat(cluster.store(1).regions()).hasSize(1);
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  @Test
  void messagesForUnknownRegionsAreIgnored() {
    try (SimCluster cluster = cluster(2)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      Region knownRegion = locateRegion(cluster, "a").getRegion();
      Store store = cluster.store(0);
      store.onRaftMessage(append(cluster, FOREIGN_REGION, 1, knownRegion));
      store.onRaftMessage(append(cluster, FOREIGN_REGION, 99, knownRegion));
      store.onRaftMessage(vote(cluster));
      store.onRaftMessage(append(cluster, knownRegion.getId(), 99, knownRegion));
      cluster.runNanos(30 * SECOND);
      assertThat(store.failure()).isEmpty();
      assertThat(store.region(FOREIGN_REGION)).isEmpty();
      assertThat(store.regions()).hasSize(1);
      client.put("b", "2");
      assertThat(client.get("a") + client.get("b")).isEqualTo("12");
    }
  }

  @Test
  void snapshotWithoutFilesDoesNotClearRegion() {
    try (SimCluster cluster = cluster(2)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      Region knownRegion = locateRegion(cluster, "a").getRegion();
      Region newerRegion =
          knownRegion.toBuilder()
              .setRegionEpoch(knownRegion.getRegionEpoch().toBuilder().setConfVer(9))
              .build();
      cluster
          .store(0)
          .onRaftMessage(
              message(cluster, knownRegion.getId(), 1, knownRegion.getPeers(0).getId())
                  .setMessage(
                      Message.newBuilder()
                          .setMsgType(MessageType.MsgSnapshot)
                          .setFrom(FOREIGN_REGION + 1)
                          .setTo(knownRegion.getPeers(0).getId())
                          .setTerm(99)
                          .setSnapshot(
                              Snapshot.newBuilder()
                                  .setMetadata(
                                      SnapshotMetadata.newBuilder()
                                          .setIndex(1_000)
                                          .setTerm(99)
                                          .setConfState(
                                              ConfState.newBuilder()
                                                  .addVoters(knownRegion.getPeers(0).getId())))
                                  .setData(
                                      RaftSnapshotData.newBuilder()
                                          .setRegion(newerRegion)
                                          .build()
                                          .toByteString())))
                  .build());
      cluster.runNanos(30 * SECOND);
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  /** MsgHup is also the protobuf default for a message without a type. */
  @ParameterizedTest
  @EnumSource(
      value = MessageType.class,
      names = {"MsgHup", "MsgBeat", "MsgPropose", "MsgUnreachable", "MsgCheckQuorum"})
  void localMessageTypesAreIgnored(MessageType type) {
    try (SimCluster cluster = cluster(2)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      Region knownRegion = locateRegion(cluster, "a").getRegion();
      cluster
          .store(0)
          .onRaftMessage(
              message(cluster, knownRegion.getId(), 1, knownRegion.getPeers(0).getId())
                  .setMessage(Message.newBuilder().setMsgType(type).setTerm(99))
                  .build());
      cluster.runNanos(SECOND);
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  @Test
  void invariantFailureIncludesTheRegionId() {
    try (SimCluster cluster = cluster(2)) {
      new SimClient(cluster).put("a", "1");
      Region knownRegion = locateRegion(cluster, "a").getRegion();
      long peer = knownRegion.getPeers(0).getId();
      cluster
          .store(0)
          .onRaftMessage(
              message(cluster, knownRegion.getId(), 1, peer)
                  .setMessage(
                      Message.newBuilder()
                          .setMsgType(MessageType.MsgHeartbeat)
                          .setFrom(FOREIGN_REGION + 1)
                          .setTo(peer)
                          .setTerm(99)
                          .setCommit(1_000))
                  .build());
      assertThatThrownBy(() -> cluster.runNanos(SECOND))
          .hasMessageContaining("region " + knownRegion.getId())
          .hasMessageContaining("FOLLOWER of term 99")
          .hasMessageContaining("1000");
    }
  }

  /** Builds an append from a non-member, for a region that may be unknown. */
  private static RaftMessage append(
      SimCluster cluster, long regionId, long version, Region knownRegion) {
    return message(cluster, regionId, version, knownRegion.getPeers(0).getId())
        .setMessage(
            Message.newBuilder()
                .setMsgType(MessageType.MsgAppend)
                .setFrom(FOREIGN_REGION + 1)
                .setTo(knownRegion.getPeers(0).getId())
                .setTerm(5)
                .setLogTerm(5)
                .setIndex(5)
                .setCommit(7)
                .addEntries(Entry.newBuilder().setTerm(5).setIndex(6)))
        .build();
  }

  /** Builds a vote request from a newer region whose range overlaps a local one. */
  private static RaftMessage vote(SimCluster cluster) {
    return message(cluster, FOREIGN_REGION, 99, FOREIGN_REGION + 2)
        .setStartKey(ByteString.copyFromUtf8("a"))
        .setEndKey(ByteString.copyFromUtf8("b"))
        .setMessage(
            Message.newBuilder()
                .setMsgType(MessageType.MsgRequestVote)
                .setFrom(FOREIGN_REGION + 1)
                .setTo(FOREIGN_REGION + 2)
                .setTerm(8)
                .setLogTerm(5)
                .setIndex(5))
        .build();
  }

  private static RaftMessage.Builder message(
      SimCluster cluster, long regionId, long version, long toPeer) {
    return RaftMessage.newBuilder()
        .setRegionId(regionId)
        .setFromPeer(Peer.newBuilder().setId(FOREIGN_REGION + 1).setStoreId(cluster.storeId(1)))
        .setToPeer(Peer.newBuilder().setId(toPeer).setStoreId(cluster.storeId(0)))
        .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(version));
  }
}
