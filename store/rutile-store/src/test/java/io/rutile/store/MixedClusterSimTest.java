package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A region moves from a store that behaves like TiKV to Rutile stores, and back. */
class MixedClusterSimTest {
  private static final long SECOND = SimClient.SECOND;
  private static final int TIKV = 0;

  @TempDir Path directory;

  private static void lead(SimCluster cluster, int store) {
    for (int tries = 0; tries < 20; tries++) {
      RegionHeartbeatRequest at = ReplicationTest.where(cluster, "a");
      if (at.getLeader().getStoreId() == cluster.storeId(store)) {
        return;
      }
      Region region = at.getRegion();
      Peer target =
          region.getPeersList().stream()
              .filter(peer -> peer.getStoreId() == cluster.storeId(store))
              .findFirst()
              .orElseThrow();
      ReplicationTest.transferLeader(cluster, region.getId(), target);
      cluster.runNanos(2 * SECOND);
    }
    throw new AssertionError("store " + store + " does not get the leadership");
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void regionMovesFromTikvToRutileAndBack(long seed) {
    try (SimCluster cluster = new SimCluster(seed, 3, RaftstoreConfig.defaults(), directory)) {
      cluster.behaveAsTikv(TIKV);
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      assertThat(ReplicationTest.where(cluster, "a").getLeader().getStoreId())
          .as("the first store bootstrapped the cluster")
          .isEqualTo(cluster.storeId(TIKV));
      cluster.network().disturb(0.02, 0.02);
      ReplicationTest.replicate(cluster, "a");

      lead(cluster, 1);
      client.put("b", "2");
      CompletableFuture<Void> compared =
          cluster
              .store(1)
              .checkConsistency(ReplicationTest.where(cluster, "a").getRegion().getId())
              .toCompletableFuture();
      assertThat(cluster.runUntil(compared::isDone, 20 * SECOND)).isTrue();
      cluster.crash(TIKV);
      client.put("c", "3");
      cluster.start(TIKV);
      cluster.behaveAsTikv(TIKV);
      lead(cluster, TIKV);
      client.put("d", "4");
      lead(cluster, 2);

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
}
