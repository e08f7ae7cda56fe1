package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Leader transfers before a graceful shutdown. */
class HandOverTest {
  private static final long SECOND = SimClient.SECOND;

  @TempDir Path directory;

  private SimCluster cluster(long seed, int stores) {
    return new SimCluster(seed, stores, RaftstoreConfig.defaults(), directory);
  }

  private static CompletableFuture<Void> transferAllLeaders(SimCluster cluster, int index) {
    return cluster.store(index).transferAllLeaders().toCompletableFuture();
  }

  private static void split(SimCluster cluster, String key) {
    var location = ReplicationTest.locate(cluster, key);
    var split =
        cluster
            .store(cluster.indexOf(location.getLeader().getStoreId()))
            .splitRegion(
                location.getRegion().getId(),
                location.getRegion().getRegionEpoch(),
                List.of(SimClient.bytes(key)))
            .toCompletableFuture();
    assertThat(cluster.runUntil(split::isDone, 10 * SECOND)).isTrue();
    split.join();
  }

  @Test
  void allLeadersMoveAtOnceIncludingHibernatedOnes() {
    try (SimCluster cluster = cluster(71, 3)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      split(cluster, "m");
      cluster.runNanos(120 * SECOND);
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      assertThat(leaderCount(cluster, leader)).isEqualTo(2);
      CompletableFuture<Void> transfersDone = transferAllLeaders(cluster, leader);
      assertThat(cluster.runUntil(transfersDone::isDone, SECOND))
          .as("without an election timeout")
          .isTrue();
      assertThat(leaderCount(cluster, leader)).isZero();
      cluster.stop(leader);
      long startNanos = cluster.clock().monotonicNanos();
      client.put("b", "2");
      client.put("z", "3");
      assertThat(cluster.clock().monotonicNanos() - startNanos).isLessThan(5 * SECOND);
    }
  }

  private static long leaderCount(SimCluster cluster, int index) {
    return cluster.store(index).regions().stream().filter(RegionStatus::isLeader).count();
  }

  @Test
  void shutdownDoesNotWaitForDeadStores() {
    try (SimCluster cluster = cluster(72, 3)) {
      new SimClient(cluster).put("a", "1");
      CompletableFuture<Void> withoutPeers = transferAllLeaders(cluster, 0);
      cluster.runUntil(withoutPeers::isDone, SECOND / 100);
      assertThat(withoutPeers).as("no other peer").isCompleted();
      ReplicationTest.replicate(cluster, "a");
      int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
      for (int i = 0; i < cluster.size(); i++) {
        if (i != leader) {
          cluster.stop(i);
          cluster.store(leader).onStoreUnreachable(cluster.storeId(i));
        }
      }
      CompletableFuture<Void> withDeadPeers = transferAllLeaders(cluster, leader);
      cluster.runUntil(withDeadPeers::isDone, SECOND / 100);
      assertThat(withDeadPeers).as("all others are dead").isCompleted();
    }
  }
}
