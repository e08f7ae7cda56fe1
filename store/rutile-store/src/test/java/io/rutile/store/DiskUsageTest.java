package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.api.RaftLog;
import io.rutile.proto.errorpb.DiskFull;
import io.rutile.region.Applied;
import io.rutile.region.RegionErrorException;
import io.rutile.store.disk.DiskSpace.Usage;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes, leadership and log GC when the disks of some peers fill up. */
class DiskUsageTest {
  private static final long SECOND = SimClient.SECOND;

  @TempDir Path directory;

  private SimCluster replicatedCluster(long seed, SimClient[] client) {
    SimCluster cluster = new SimCluster(seed, 3, RaftstoreConfig.defaults(), directory);
    client[0] = new SimClient(cluster);
    client[0].put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    return cluster;
  }

  private static int leader(SimCluster cluster) {
    return cluster.indexOf(ReplicationTest.locate(cluster, "a").getLeader().getStoreId());
  }

  @Test
  void writesFailButReadsSucceedWhileAMajorityIsShortOfSpace() {
    SimClient[] client = new SimClient[1];
    try (SimCluster cluster = replicatedCluster(61, client)) {
      int leader = leader(cluster);
      List<Long> followers = new ArrayList<>();
      for (int i = 0; i < cluster.size(); i++) {
        if (i != leader) {
          cluster.disk(i).setUsage(Usage.ALMOST_FULL);
          followers.add(cluster.storeId(i));
        }
      }
      assertThat(cluster.runUntil(() -> diskFullError(cluster, client[0]) != null, 60 * SECOND))
          .as("the leader rejects writes")
          .isTrue();
      DiskFull error = diskFullError(cluster, client[0]);
      assertThat(error.getStoreIdList()).containsExactlyInAnyOrderElementsOf(followers);
      assertThat(client[0].get("a")).isEqualTo("1");
      cluster.runNanos(120 * SECOND); // the region hibernates
      cluster.disk(cluster.indexOf(followers.getFirst())).setUsage(Usage.NORMAL);
      client[0].put("b", "2");
      assertThat(client[0].get("b")).isEqualTo("2");
    }
  }

  @Test
  void followerShortOfSpaceTruncatesItsLogDespiteADownStore() {
    SimClient[] client = new SimClient[1];
    try (SimCluster cluster = replicatedCluster(63, client)) {
      long region = ReplicationTest.locate(cluster, "a").getRegion().getId();
      int follower = (leader(cluster) + 1) % 3;
      RaftLog log = cluster.log(follower);
      cluster.crash((follower + 1) % 3);
      for (int i = 0; i < 100; i++) {
        client[0].put("a", "v" + i);
      }
      cluster.runNanos(30 * SECOND);
      assertThat(log.lastIndex(region) - log.firstIndex(region)).isGreaterThan(99);

      cluster.disk(follower).setUsage(Usage.ALMOST_FULL);
      client[0].put("a", "last");

      assertThat(
              cluster.runUntil(
                  () -> log.lastIndex(region) - log.firstIndex(region) < 10, 30 * SECOND))
          .isTrue();
    }
  }

  @Test
  void leaderKeepsTheLogForADownStoreThatWasShortOfSpace() {
    SimClient[] client = new SimClient[1];
    try (SimCluster cluster = replicatedCluster(64, client)) {
      long region = ReplicationTest.locate(cluster, "a").getRegion().getId();
      RaftLog log = cluster.log(leader(cluster));
      int follower = (leader(cluster) + 1) % 3;
      cluster.disk(follower).setUsage(Usage.ALMOST_FULL);
      client[0].put("a", "first");
      cluster.runNanos(2 * SECOND);
      long needed = cluster.log(follower).lastIndex(region) + 1;

      cluster.crash(follower);
      for (int i = 0; i < 100; i++) {
        client[0].put("a", "v" + i);
        cluster.runNanos(SECOND / 3);
      }

      assertThat(log.firstIndex(region)).isLessThanOrEqualTo(needed);
    }
  }

  private static DiskFull diskFullError(SimCluster cluster, SimClient client) {
    CompletableFuture<Applied> write = client.tryPut("refused", "x");
    cluster.runUntil(write::isDone, 10 * SECOND);
    return write.isCompletedExceptionally()
            && write.exceptionNow() instanceof RegionErrorException e
            && e.error().hasDiskFull()
        ? e.error().getDiskFull()
        : null;
  }

  @Test
  void aLeaderWithAFullDiskTransfersLeadership() {
    SimClient[] client = new SimClient[1];
    try (SimCluster cluster = replicatedCluster(62, client)) {
      int leader = leader(cluster);
      cluster.disk(leader).setUsage(Usage.ALREADY_FULL);
      client[0].put("b", "2");
      assertThat(leader(cluster)).isNotEqualTo(leader);
      assertThat(client[0].get("a") + client[0].get("b")).isEqualTo("12");
    }
  }
}
