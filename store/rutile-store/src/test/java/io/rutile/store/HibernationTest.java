package io.rutile.store;

import static io.rutile.store.ReplicationTest.awaitEqualReplicas;
import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.ReplicationTest.replicate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.ReadGuard;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Hibernation with store liveness disabled. {@link FailoverTest} covers hibernation under store
 * liveness.
 */
class HibernationTest {
  private static final long SECOND = SimClient.SECOND;
  private static final long MINUTE = 60 * SECOND;
  @TempDir Path directory;

  private SimCluster cluster(long seed) {
    RaftstoreConfig config =
        RaftstoreConfig.defaults().with("raftstore.store-liveness-timeout", "0s");
    return new SimCluster(seed, 3, config, directory);
  }

  private static SimClient writeAndReplicate(SimCluster cluster) {
    SimClient client = new SimClient(cluster);
    client.put("a", "1");
    replicate(cluster, "a");
    return client;
  }

  private static boolean hibernates(SimCluster cluster, int store) {
    return cluster.store(store).regions().stream().allMatch(RegionStatus::hibernating);
  }

  private static void awaitHibernation(SimCluster cluster) {
    assertThat(
            cluster.runUntil(
                () -> hibernates(cluster, 0) && hibernates(cluster, 1) && hibernates(cluster, 2),
                MINUTE))
        .as("all peers hibernate")
        .isTrue();
  }

  private static int leader(SimCluster cluster) {
    return cluster.indexOf(locate(cluster, "a").getLeader().getStoreId());
  }

  @Test
  void anIdleRegionSendsNothing() {
    try (SimCluster cluster = cluster(81)) {
      writeAndReplicate(cluster);
      awaitHibernation(cluster);
      long sent = cluster.network().sentCount();
      cluster.runNanos(2 * MINUTE);
      assertThat(cluster.network().sentCount() - sent).isLessThanOrEqualTo(4);
      awaitHibernation(cluster);
    }
  }

  @Test
  void aRequestWakesTheRegion() {
    try (SimCluster cluster = cluster(82)) {
      SimClient client = writeAndReplicate(cluster);
      awaitHibernation(cluster);
      assertThat(client.get("a")).isEqualTo("1");
      client.put("b", "2");
      assertThat(client.get("b")).isEqualTo("2");
      awaitEqualReplicas(cluster);
      awaitHibernation(cluster);
    }
  }

  @Test
  void noPeerIsReportedDownWhileAllHibernate() {
    try (SimCluster cluster = cluster(83)) {
      SimClient client = writeAndReplicate(cluster);
      awaitHibernation(cluster);
      cluster.runNanos(40 * MINUTE);
      assertThat(locate(cluster, "a").getDownPeersList()).isEmpty();
      client.put("b", "2");
      cluster.runNanos(2 * MINUTE);
      assertThat(locate(cluster, "a").getDownPeersList()).isEmpty();
    }
  }

  @Test
  void aDeadFollowerOfAHibernatedRegionIsReported() {
    try (SimCluster cluster = cluster(84)) {
      writeAndReplicate(cluster);
      awaitHibernation(cluster);
      int dead = (leader(cluster) + 1) % 3;
      long id = cluster.storeId(dead);
      cluster.crash(dead);
      cluster.store(leader(cluster)).onStoreUnreachable(id);
      boolean reported =
          cluster.runUntil(
              () ->
                  locate(cluster, "a").getDownPeersList().stream()
                      .anyMatch(down -> down.getPeer().getStoreId() == id),
              15 * MINUTE);
      assertThat(reported).isTrue();
    }
  }

  @Test
  void followersReplaceADeadLeaderAtOnceWhenItsStoreIsGone() {
    try (SimCluster cluster = cluster(85)) {
      SimClient client = writeAndReplicate(cluster);
      awaitHibernation(cluster);
      int dead = leader(cluster);
      long id = cluster.storeId(dead);
      cluster.crash(dead);
      for (int store = 0; store < 3; store++) {
        if (store != dead) {
          cluster.store(store).onStoreUnreachable(id);
        }
      }
      assertThat(cluster.runUntil(() -> leader(cluster) != dead, 45 * SECOND)).isTrue();
      client.put("b", "2");
      cluster.start(dead);
      awaitEqualReplicas(cluster);
      awaitHibernation(cluster);
    }
  }

  @Test
  void requestToAFollowerWakesItForAnElection() {
    try (SimCluster cluster = cluster(88)) {
      writeAndReplicate(cluster);
      awaitHibernation(cluster);
      int dead = leader(cluster);
      RegionHeartbeatRequest location = locate(cluster, "a");
      cluster.crash(dead);
      Peer follower =
          location.getRegion().getPeersList().stream()
              .filter(peer -> peer.getStoreId() != cluster.storeId(dead))
              .findFirst()
              .orElseThrow();
      CompletableFuture<?> read =
          cluster
              .store(cluster.indexOf(follower.getStoreId()))
              .snapshot(
                  SimClient.context(location.toBuilder().setLeader(follower).build()),
                  ReadGuard.LEADER)
              .toCompletableFuture();
      cluster.runNanos(SECOND / 10);
      assertThat(read).isCompletedExceptionally();
      assertThat(cluster.runUntil(() -> leader(cluster) != dead, 45 * SECOND)).isTrue();
    }
  }

  @Test
  void followersEventuallyDetectADeadLeader() {
    try (SimCluster cluster = cluster(86)) {
      writeAndReplicate(cluster);
      awaitHibernation(cluster);
      int dead = leader(cluster);
      cluster.crash(dead);
      assertThat(cluster.runUntil(() -> leader(cluster) != dead, 7 * MINUTE)).isTrue();
    }
  }

  @Test
  void aLearnerRemovedWhilePartitionedIsDestroyedOnItsReturn() {
    try (SimCluster cluster = cluster(87)) {
      SimClient client = writeAndReplicate(cluster);
      int partitioned = (leader(cluster) + 1) % 3;
      long partitionedStoreId = cluster.storeId(partitioned);
      long regionId = locate(cluster, "a").getRegion().getId();
      Peer voter =
          locate(cluster, "a").getRegion().getPeersList().stream()
              .filter(peer -> peer.getStoreId() == partitionedStoreId)
              .findFirst()
              .orElseThrow();
      ReplicationTest.changePeer(cluster, regionId, ConfChangeType.AddLearnerNode, voter);
      cluster.runNanos(5 * SECOND);
      for (int other = 0; other < 3; other++) {
        if (other != partitioned) {
          cluster.network().cutBoth(partitionedStoreId, cluster.storeId(other));
        }
      }
      Peer learner = voter.toBuilder().setRole(io.rutile.proto.metapb.PeerRole.Learner).build();
      ReplicationTest.changePeer(cluster, regionId, ConfChangeType.RemoveNode, learner);
      cluster.runNanos(30 * SECOND);
      assertThat(locate(cluster, "a").getRegion().getPeersCount()).isEqualTo(2);
      cluster.crash(partitioned);
      cluster.network().heal();
      cluster.start(partitioned);
      assertThat(cluster.store(partitioned).regions()).hasSize(1);
      assertThat(
              cluster.runUntil(() -> cluster.store(partitioned).regions().isEmpty(), 20 * MINUTE))
          .isTrue();
      assertThat(
              cluster.runUntil(() -> ReplicationTest.dump(cluster, partitioned).isEmpty(), MINUTE))
          .isTrue();
      assertThat(client.get("a")).isEqualTo("1");
    }
  }
}
