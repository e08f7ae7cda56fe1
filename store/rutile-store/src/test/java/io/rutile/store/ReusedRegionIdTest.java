package io.rutile.store;

import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.SimClient.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.FirstSeed;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what happens when a PD restored from an old backup allocates a region ID twice. */
class ReusedRegionIdTest {
  @TempDir Path directory;

  @Test
  void leaderRejectsTheSplit() {
    try (SimCluster cluster = cluster(1)) {
      SimClient client = new SimClient(cluster);
      client.put("n", "kept");
      MergeTest.split(cluster, "a", "m");
      long unused = cluster.pd().allocId();
      cluster.pd().rewindIds(locate(cluster, "a").getRegion().getId());

      CompletableFuture<List<Region>> rejectedSplit = split(cluster, "t");
      assertThatThrownBy(() -> rejectedSplit.getNow(List.of()))
          .hasMessageContaining("ID is in use");
      assertThat(client.get("n")).isEqualTo("kept");

      cluster.pd().rewindIds(unused);
      assertThat(split(cluster, "t")).isCompleted();
      assertThat(client.get("n")).isEqualTo("kept");
    }
  }

  @Test
  void followerWithATombstoneForTheIdAppliesTheSplitAndKeepsTheData() {
    try (SimCluster cluster = cluster(3)) {
      new SimClient(cluster).put("n", "kept");
      ReplicationTest.replicate(cluster, "n");
      RegionHeartbeatRequest parent = locate(cluster, "n");
      int follower = (cluster.indexOf(parent.getLeader().getStoreId()) + 1) % 3;
      long reused = cluster.pd().allocId();
      cluster.pd().rewindIds(reused);
      RegionLocalState tombstone =
          RegionLocalState.newBuilder()
              .setState(PeerState.Tombstone)
              .setRegion(parent.getRegion().toBuilder().setId(reused))
              .build();
      try (WriteBatch batch = cluster.engine(follower).newWriteBatch()) {
        batch.put(Cf.RAFT, LocalKeys.regionState(reused), tombstone.toByteArray());
        cluster.engine(follower).write(batch, true);
      }

      assertThat(split(cluster, "t")).isCompleted();
      cluster.runNanos(5 * SECOND);
      assertThat(cluster.store(follower).regions())
          .extracting(RegionStatus::region)
          .containsExactly(locate(cluster, "t").getRegion());
      assertThat(ReplicationTest.dump(cluster, follower)).containsEntry("zn", "kept");
    }
  }

  private SimCluster cluster(int stores) {
    return new SimCluster(FirstSeed.get(), stores, RaftstoreConfig.defaults(), directory);
  }

  private static CompletableFuture<List<Region>> split(SimCluster cluster, String key) {
    RegionHeartbeatRequest location = locate(cluster, key);
    CompletableFuture<List<Region>> done =
        cluster
            .store(cluster.indexOf(location.getLeader().getStoreId()))
            .splitRegion(
                location.getRegion().getId(),
                location.getRegion().getRegionEpoch(),
                List.of(SimClient.bytes(key)))
            .toCompletableFuture();
    cluster.runUntil(done::isDone, 10 * SECOND);
    return done;
  }
}
