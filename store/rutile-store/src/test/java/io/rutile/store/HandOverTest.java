package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Leader transfers before a graceful shutdown, and the elections after it. */
class HandOverTest {
  private static final long SECOND = SimClient.SECOND;
  private static final RaftstoreConfig ONE_LOOP =
      RaftstoreConfig.defaults().with("raftstore.store-pool-size", "1");

  @TempDir Path directory;

  private SimCluster cluster(long seed, int stores) {
    return new SimCluster(seed, stores, RaftstoreConfig.defaults(), directory);
  }

  private static CompletableFuture<Void> transferAllLeaders(SimCluster cluster, int index) {
    return cluster.store(index).transferAllLeaders(Duration.ofSeconds(4)).toCompletableFuture();
  }

  private static void split(SimCluster cluster, String... keys) {
    var location = ReplicationTest.locate(cluster, keys[0]);
    var split =
        cluster
            .store(cluster.indexOf(location.getLeader().getStoreId()))
            .splitRegion(
                location.getRegion().getId(),
                location.getRegion().getRegionEpoch(),
                Stream.of(keys).map(SimClient::bytes).toList())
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

  /** Creates regions with replicas on all three stores, and returns the store that leads them. */
  private static int leadRegions(SimCluster cluster, int regions) {
    new SimClient(cluster).put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    split(
        cluster,
        IntStream.range(1, regions).mapToObj(i -> "k" + (1000 + i)).toArray(String[]::new));
    cluster.runNanos(5 * SECOND);
    int leader = cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
    assertThat(leaderCount(cluster, leader)).isEqualTo(regions);
    return leader;
  }

  @ParameterizedTest
  @CsvSource({"4, 4", "1, 10"})
  void manyLeadersMoveInSmallBatchesWithinTheSpread(int spreadSeconds, int batchSize) {
    try (SimCluster cluster = new SimCluster(73, 3, ONE_LOOP, directory)) {
      int leader = leadRegions(cluster, 200);
      CompletableFuture<Void> done =
          cluster
              .store(leader)
              .transferAllLeaders(Duration.ofSeconds(spreadSeconds))
              .toCompletableFuture();
      for (int batches = 1; batches <= 200 / batchSize; batches++) {
        cluster.runNanos(SECOND / 20);
        assertThat(200 - leaderCount(cluster, leader))
            .isLessThanOrEqualTo((batches + 1L) * batchSize);
      }
      assertThat(cluster.runUntil(done::isDone, SECOND / 2)).isTrue();
      assertThat(leaderCount(cluster, leader)).isZero();
    }
  }

  @Test
  void storesThatStopTogetherKeepTheirLeaders() {
    try (SimCluster cluster = cluster(74, 3)) {
      int leader = leadRegions(cluster, 100);
      CompletableFuture<?> done =
          CompletableFuture.allOf(
              transferAllLeaders(cluster, 0),
              transferAllLeaders(cluster, 1),
              transferAllLeaders(cluster, 2));
      // PD may not know yet that the target is stopping too.
      var region = ReplicationTest.locate(cluster, "z").getRegion();
      var target =
          region.getPeersList().stream()
              .filter(peer -> peer.getStoreId() != cluster.storeId(leader))
              .findFirst()
              .orElseThrow();
      ReplicationTest.transferLeader(cluster, region.getId(), target);
      assertThat(cluster.runUntil(done::isDone, 4 * SECOND)).isTrue();
      assertThat(leaderCount(cluster, leader)).isEqualTo(100);
    }
  }

  @Test
  void leadersAvoidAnotherStoreThatIsStopping() {
    try (SimCluster cluster = cluster(75, 3)) {
      int leader = leadRegions(cluster, 20);
      int alsoStopping = (leader + 1) % 3;
      assertThat(cluster.runUntil(transferAllLeaders(cluster, alsoStopping)::isDone, SECOND))
          .isTrue();
      assertThat(cluster.runUntil(transferAllLeaders(cluster, leader)::isDone, SECOND)).isTrue();
      assertThat(cluster.runUntil(() -> leaderCount(cluster, (leader + 2) % 3) == 20, SECOND / 10))
          .isTrue();
    }
  }

  @Test
  void restartedClusterRunsFewElectionsAtOnce() {
    try (SimCluster cluster = new SimCluster(76, 3, ONE_LOOP, directory)) {
      leadRegions(cluster, 200);
      IntStream.range(0, 3).forEach(cluster::stop);
      IntStream.range(0, 3).forEach(cluster::start);
      long before = cluster.network().sentCount();
      assertThat(cluster.runUntil(() -> cluster.network().sentCount() > before, 3 * SECOND))
          .isTrue();
      assertThat(cluster.network().sentCount() - before)
          .as("the first pre-votes of one to three stores")
          .isBetween(2L * 32, 3 * 2L * 32);
      assertThat(
              cluster.runUntil(
                  () -> IntStream.range(0, 3).mapToLong(i -> leaderCount(cluster, i)).sum() == 200,
                  3 * SECOND))
          .isTrue();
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
