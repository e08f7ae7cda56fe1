package io.rutile.store;

import static io.rutile.store.ReplicationTest.locate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.RegionSpread;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rolling back a merge while some of the stores are down. */
class MergeRollbackTest {
  private static final long SECOND = SimClient.SECOND;
  private static final int APPLY_WORKERS = 11;
  private static final RaftstoreConfig CONFIG =
      RaftstoreConfig.defaults().with("raftstore.apply-pool-size", APPLY_WORKERS);
  @TempDir Path directory;

  @Test
  void aLearnerThatIsDownDoesNotBlockTheRollback() {
    try (SimCluster cluster = new SimCluster(65, 4, CONFIG, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      Region region = locate(cluster, "a").getRegion();
      ReplicationTest.changePeer(
          cluster,
          region.getId(),
          ConfChangeType.AddLearnerNode,
          region.getPeers(3).toBuilder().setRole(PeerRole.Learner).build());
      cluster.runNanos(5 * SECOND);
      assertThat(locate(cluster, "a").getRegion().getPeers(3).getRole())
          .isEqualTo(PeerRole.Learner);
      long source = failMerge(cluster, () -> {});
      for (int store = 0; store < 3; store++) {
        cluster.start(store);
        recordTargetSnapshot(cluster, store);
      }

      assertThat(cluster.runUntil(() -> !isMerging(cluster, 0, source), 120 * SECOND)).isTrue();
      client.put("b", "2");
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  @Test
  void failedMergeIsRolledBackAfterARestart() {
    try (SimCluster cluster = new SimCluster(65, 3, CONFIG, directory)) {
      SimClient client = writeAndReplicate(cluster);
      long source = failMerge(cluster, () -> {});
      cluster.start(0);
      cluster.start(1);

      assertThat(cluster.runUntil(() -> !isMerging(cluster, 0, source), 120 * SECOND)).isTrue();
      client.put("b", "2");
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  @Test
  void failedMergeIsRolledBackAfterItsTargetIsMergedAway() {
    try (SimCluster cluster = new SimCluster(65, 3, CONFIG, directory)) {
      SimClient client = writeAndReplicate(cluster);
      long source = failMerge(cluster, () -> MergeTest.merge(cluster, "z", "s"));

      cluster.start(0);
      cluster.start(1);

      assertThat(cluster.runUntil(() -> !isMerging(cluster, 0, source), 120 * SECOND)).isTrue();
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  @Test
  void mergeIsRolledBackIfItsTargetIsMergedAwayAtTheExpectedEpoch() {
    try (SimCluster cluster = new SimCluster(65, 3, CONFIG, directory)) {
      SimClient client = writeAndReplicate(cluster);
      MergeTest.split(cluster, "a", "m");
      cluster.runNanos(10 * SECOND);
      MergeTest.split(cluster, "a", "f");
      cluster.runNanos(10 * SECOND);
      long source = locate(cluster, "a").getRegion().getId();
      String worker =
          "apply-" + RegionSpread.indexOf(locate(cluster, "z").getRegion().getId(), APPLY_WORKERS);
      cluster.latency(0).stall(worker);
      cluster.latency(1).stall(worker);
      cluster.latency(2).stall(worker);
      MergeTest.sendMergeOperator(cluster, "h", "z");
      cluster.runNanos(SECOND);
      MergeTest.sendMergeOperator(cluster, "a", "h");
      assertThat(cluster.runUntil(() -> isMerging(cluster, 0, source), SECOND)).isTrue();

      cluster.crash(2);
      cluster.latency(0).resume(worker);
      cluster.latency(1).resume(worker);

      assertThat(cluster.runUntil(() -> !isMerging(cluster, 0, source), 120 * SECOND)).isTrue();
      assertThat(client.get("a")).isEqualTo("1");
    }
  }

  private static SimClient writeAndReplicate(SimCluster cluster) {
    SimClient client = new SimClient(cluster);
    client.put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    return client;
  }

  /**
   * Removes the store's proof that the merge failed, as if the target had skipped its split by
   * installing a snapshot.
   */
  private static void recordTargetSnapshot(SimCluster cluster, int store) {
    Region target = locate(cluster, "z").getRegion();
    try (WriteBatch batch = cluster.engine(store).newWriteBatch()) {
      batch.put(
          Cf.RAFT, LocalKeys.snapshotEpoch(target.getId()), target.getRegionEpoch().toByteArray());
      cluster.engine(store).write(batch, true);
    }
  }

  /**
   * Splits the target in four while the source prepares to merge, and stops all stores before the
   * rollback. Returns the source's ID.
   */
  private static long failMerge(SimCluster cluster, Runnable afterSplit) {
    MergeTest.split(cluster, "a", "m");
    cluster.runNanos(10 * SECOND);
    long source = locate(cluster, "a").getRegion().getId();
    Region target = locate(cluster, "z").getRegion();
    String worker = "apply-" + RegionSpread.indexOf(source, APPLY_WORKERS);
    cluster.latency(1).stall(worker);
    cluster.latency(2).stall(worker);
    MergeTest.sendMergeOperator(cluster, "a", "z");
    var split =
        cluster
            .store(0)
            .splitRegion(
                target.getId(),
                target.getRegionEpoch(),
                Stream.of("p", "r", "t").map(SimClient::bytes).toList())
            .toCompletableFuture();
    assertThat(cluster.runUntil(() -> isMerging(cluster, 0, source), SECOND)).isTrue();
    cluster.runNanos(5 * SECOND);
    assertThat(split).isCompleted();
    afterSplit.run();
    cluster.runNanos(5 * SECOND);
    assertThat(isMerging(cluster, 0, source)).isTrue();
    for (int store = 0; store < cluster.size(); store++) {
      cluster.latency(store).resume(worker);
      cluster.stop(store);
    }
    return source;
  }

  private static boolean isMerging(SimCluster cluster, int store, long regionId) {
    RegionLocalState state = LocalRecords.regionState(cluster.engine(store), regionId);
    return state != null && state.getState() == PeerState.Merging;
  }
}
