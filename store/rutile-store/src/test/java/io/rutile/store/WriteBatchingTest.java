package io.rutile.store;

import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.ReplicationTest.replicate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.Applied;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Write batching. Each region receives three writes in a row, before the first is committed. */
class WriteBatchingTest {
  private static final long SECOND = SimClient.SECOND;
  private static final int WRITES = 3;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"2, 3", "20, 2"})
  void laterWritesShareAnEntryWhenManyRegionsAreBusy(int regions, int entriesPerRegion) {
    RaftstoreConfig oneLoop = RaftstoreConfig.defaults().with("raftstore.store-pool-size", 1);
    try (SimCluster cluster = new SimCluster(59, 3, oneLoop, directory)) {
      SimClient client = new SimClient(cluster);
      client.put(key(0), "first");
      replicate(cluster, key(0));
      split(cluster, regions);
      for (int i = 0; i < regions; i++) {
        client.put(key(i), "known to lead");
      }
      int leader = cluster.indexOf(locate(cluster, key(0)).getLeader().getStoreId());
      long before = sumOfLastIndexes(cluster, leader, regions);
      List<CompletableFuture<Applied>> writes = new ArrayList<>();
      for (int round = 0; round < WRITES; round++) {
        for (int i = 0; i < regions; i++) {
          writes.add(client.tryPut(key(i), "" + round));
        }
        cluster.step();
      }
      assertThat(writes).noneMatch(CompletableFuture::isDone);
      CompletableFuture<Void> all =
          CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new));
      assertThat(cluster.runUntil(all::isDone, SECOND)).isTrue();
      assertThat(all).isCompleted();
      assertThat(sumOfLastIndexes(cluster, leader, regions) - before)
          .isEqualTo((long) regions * entriesPerRegion);
      for (int i = 0; i < regions; i++) {
        assertThat(client.get(key(i))).isEqualTo("" + (WRITES - 1));
      }
    }
  }

  private static String key(int region) {
    return "k%02d".formatted(region);
  }

  private static void split(SimCluster cluster, int regions) {
    RegionHeartbeatRequest parent = locate(cluster, key(0));
    List<byte[]> keys = new ArrayList<>();
    for (int i = 1; i < regions; i++) {
      keys.add(SimClient.bytes(key(i)));
    }
    var split =
        cluster
            .store(cluster.indexOf(parent.getLeader().getStoreId()))
            .splitRegion(parent.getRegion().getId(), parent.getRegion().getRegionEpoch(), keys)
            .toCompletableFuture();
    assertThat(cluster.runUntil(split::isDone, 10 * SECOND)).isTrue();
    split.join();
  }

  /** Returns the sum of the last log indexes of all regions. */
  private static long sumOfLastIndexes(SimCluster cluster, int store, int regions) {
    long sum = 0;
    for (int i = 0; i < regions; i++) {
      sum += cluster.log(store).lastIndex(locate(cluster, key(i)).getRegion().getId());
    }
    return sum;
  }
}
