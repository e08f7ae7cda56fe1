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

  private static CompletableFuture<Void> leave(SimCluster cluster, int index) {
    return cluster.store(index).leaveLeadership().toCompletableFuture();
  }

  private static void split(SimCluster cluster, String key) {
    var where = ReplicationTest.where(cluster, key);
    var split =
        cluster
            .store(cluster.indexOf(where.getLeader().getStoreId()))
            .splitRegion(
                where.getRegion().getId(),
                where.getRegion().getRegionEpoch(),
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
      int leader = cluster.indexOf(ReplicationTest.where(cluster, "a").getLeader().getStoreId());
      assertThat(led(cluster, leader)).isEqualTo(2);
      CompletableFuture<Void> left = leave(cluster, leader);
      assertThat(cluster.runUntil(left::isDone, SECOND)).as("without an election timeout").isTrue();
      assertThat(led(cluster, leader)).isZero();
      cluster.stop(leader);
      long begun = cluster.clock().monotonicNanos();
      client.put("b", "2");
      client.put("z", "3");
      assertThat(cluster.clock().monotonicNanos() - begun).isLessThan(5 * SECOND);
    }
  }

  private static long led(SimCluster cluster, int index) {
    return cluster.store(index).regions().stream().filter(RegionStatus::isLeader).count();
  }

  @Test
  void shutdownDoesNotWaitForDeadStores() {
    try (SimCluster cluster = cluster(72, 3)) {
      new SimClient(cluster).put("a", "1");
      CompletableFuture<Void> alone = leave(cluster, 0);
      cluster.runUntil(alone::isDone, SECOND / 100);
      assertThat(alone).as("no other peer").isCompleted();
      ReplicationTest.replicate(cluster, "a");
      int leader = cluster.indexOf(ReplicationTest.where(cluster, "a").getLeader().getStoreId());
      for (int i = 0; i < cluster.size(); i++) {
        if (i != leader) {
          cluster.stop(i);
          cluster.store(leader).onStoreUnreachable(cluster.storeId(i));
        }
      }
      CompletableFuture<Void> last = leave(cluster, leader);
      cluster.runUntil(last::isDone, SECOND / 100);
      assertThat(last).as("all others are dead").isCompleted();
    }
  }
}
