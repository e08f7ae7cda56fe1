package io.rutile.store;

import static io.rutile.store.ReplicationTest.awaitEqualReplicas;
import static io.rutile.store.ReplicationTest.changePeer;
import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.ReplicationTest.replicate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Cleanup of peers that were removed while they were unreachable. */
class StalePeerTest {
  private static final long SECOND = SimClient.SECOND;
  private static final long MINUTE = 60 * SECOND;
  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(
      value = PeerRole.class,
      names = {"Voter", "Learner"})
  void aPeerThatMissedItsRemovalIsDestroyed(PeerRole role) {
    try (SimCluster cluster = new SimCluster(71, 3, RaftstoreConfig.defaults(), directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      replicate(cluster, "a");
      awaitEqualReplicas(cluster);
      Region region = locate(cluster, "a").getRegion();
      int leader = cluster.indexOf(locate(cluster, "a").getLeader().getStoreId());
      int partitioned = (leader + 1) % 3;
      Peer peer =
          region.getPeersList().stream()
              .filter(candidate -> candidate.getStoreId() == cluster.storeId(partitioned))
              .findFirst()
              .orElseThrow();
      if (role == PeerRole.Learner) {
        changePeer(cluster, region.getId(), ConfChangeType.AddLearnerNode, peer);
        boolean demoted =
            cluster.runUntil(
                () ->
                    cluster.store(partitioned).region(region.getId()).orElseThrow().peer().getRole()
                        == PeerRole.Learner,
                MINUTE);
        assertThat(demoted).isTrue();
      }
      client.put("a", "2"); // so that no peer hibernates
      for (int other = 0; other < 3; other++) {
        if (other != partitioned) {
          cluster.network().cutBoth(cluster.storeId(partitioned), cluster.storeId(other));
        }
      }
      changePeer(cluster, region.getId(), ConfChangeType.RemoveNode, peer);
      boolean removed =
          cluster.runUntil(() -> locate(cluster, "a").getRegion().getPeersCount() == 2, 2 * MINUTE);
      assertThat(removed).isTrue();
      assertThat(cluster.store(partitioned).region(region.getId())).isPresent();

      cluster.network().heal();
      boolean destroyed =
          cluster.runUntil(
              () -> cluster.store(partitioned).region(region.getId()).isEmpty(), 30 * MINUTE);
      assertThat(destroyed).as("the removed peer is destroyed").isTrue();
      assertThat(client.get("a")).isEqualTo("2");
    }
  }

  /** The store is not ready until the removed learner is destroyed. */
  @Test
  void aLearnerRemovedWhileItsStoreWasDownIsDestroyedSoonAfterTheRestart() {
    try (SimCluster cluster = new SimCluster(71, 3, RaftstoreConfig.defaults(), directory)) {
      new SimClient(cluster).put("a", "1");
      replicate(cluster, "a");
      awaitEqualReplicas(cluster);
      long regionId = locate(cluster, "a").getRegion().getId();
      Peer peer = cluster.store(2).region(regionId).orElseThrow().peer();
      changePeer(cluster, regionId, ConfChangeType.AddLearnerNode, peer);
      cluster.runNanos(2 * SECOND);
      assertThat(cluster.store(2).region(regionId).orElseThrow().peer().getRole())
          .isEqualTo(PeerRole.Learner);
      cluster.crash(2);
      changePeer(cluster, regionId, ConfChangeType.RemoveNode, peer);
      cluster.runNanos(20 * SECOND);

      cluster.start(2);
      assertThat(cluster.hasPeer(2, regionId)).isTrue();

      assertThat(cluster.runUntil(() -> !cluster.hasPeer(2, regionId), 30 * SECOND)).isTrue();
    }
  }

  /**
   * Of the removed peer's two former members, one is down and the other has a tombstone that still
   * lists the peer.
   */
  @Test
  void aRemovedPeerThatBlocksAnotherRegionsElectionIsDestroyedAtOnce() {
    try (SimCluster cluster = new SimCluster(71, 3, RaftstoreConfig.defaults(), directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      replicate(cluster, "a");
      awaitEqualReplicas(cluster);
      Region parent = locate(cluster, "a").getRegion();
      cluster.crash(2);
      var split =
          cluster
              .store(0)
              .splitRegion(parent.getId(), parent.getRegionEpoch(), List.of(new byte[] {'m'}));
      assertThat(cluster.runUntil(split.toCompletableFuture()::isDone, MINUTE)).isTrue();
      client.put("z", "1");
      cluster.start(cluster.add(RaftstoreConfig.defaults()));
      replicate(cluster, "z");
      for (int store = 1; store <= 2; store++) {
        long storeId = cluster.storeId(store);
        Peer peer =
            parent.getPeersList().stream()
                .filter(candidate -> candidate.getStoreId() == storeId)
                .findFirst()
                .orElseThrow();
        changePeer(cluster, parent.getId(), ConfChangeType.RemoveNode, peer);
        cluster.runNanos(5 * SECOND);
      }
      assertThat(locate(cluster, "z").getRegion().getPeersCount()).isEqualTo(2);
      cluster.crash(0);
      cluster.start(2);

      assertThat(
              cluster.runUntil(
                  () -> locate(cluster, "a").getLeader().getStoreId() == cluster.storeId(1),
                  2 * MINUTE))
          .isTrue();
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  @Test
  void aMemberThatPdFindsOnlyByKeyIsNotMistakenForMerged() {
    try (SimCluster cluster = new SimCluster(71, 3, RaftstoreConfig.defaults(), directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      replicate(cluster, "a");
      awaitEqualReplicas(cluster);
      Region parent = locate(cluster, "a").getRegion();
      cluster.crash(2);
      MergeTest.split(cluster, "a", "m");
      client.put("z", "1");
      cluster.start(cluster.add(RaftstoreConfig.defaults()));
      replicate(cluster, "z");
      Peer moved =
          parent.getPeersList().stream()
              .filter(candidate -> candidate.getStoreId() == cluster.storeId(1))
              .findFirst()
              .orElseThrow();
      changePeer(cluster, parent.getId(), ConfChangeType.RemoveNode, moved);
      cluster.runNanos(5 * SECOND);
      cluster.crash(0);
      cluster.pd().hideRegionById(parent.getId());
      cluster.network().cutBoth(cluster.storeId(2), cluster.storeId(3));
      cluster.start(2);
      cluster.runNanos(2 * MINUTE);

      assertThat(cluster.hasPeer(2, parent.getId())).isTrue();
      cluster.network().heal();
      cluster.runNanos(MINUTE);
      assertThat(client.get("z")).isEqualTo("1");
    }
  }

  /** The peer knew only its leader, and never received its snapshot. */
  @Test
  void aRemovedUninitializedPeerIsDestroyed() {
    try (SimCluster cluster = new SimCluster(72, 2, RaftstoreConfig.defaults(), directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      Region region = locate(cluster, "a").getRegion();
      int partitioned = 1 - cluster.indexOf(locate(cluster, "a").getLeader().getStoreId());
      Peer learner =
          Peer.newBuilder()
              .setId(cluster.pd().allocId())
              .setStoreId(cluster.storeId(partitioned))
              .setRole(PeerRole.Learner)
              .build();
      cluster.network().corruptSnapshots(true);
      changePeer(cluster, region.getId(), ConfChangeType.AddLearnerNode, learner);
      cluster.runNanos(10 * SECOND);
      assertThat(cluster.hasPeer(partitioned, region.getId())).isTrue();
      assertThat(cluster.store(partitioned).regions()).isEmpty();
      cluster.network().cutBoth(cluster.storeId(0), cluster.storeId(1));
      changePeer(cluster, region.getId(), ConfChangeType.RemoveNode, learner);
      cluster.runNanos(10 * SECOND);
      assertThat(locate(cluster, "a").getRegion().getPeersCount()).isEqualTo(1);
      assertThat(cluster.hasPeer(partitioned, region.getId())).isTrue();

      cluster.network().heal();
      assertThat(cluster.runUntil(() -> !cluster.hasPeer(partitioned, region.getId()), 30 * MINUTE))
          .isTrue();
    }
  }
}
