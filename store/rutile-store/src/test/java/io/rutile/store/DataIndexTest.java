package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * GC rescans a region when its data index advances, so only writes and range changes may advance
 * it.
 */
class DataIndexTest {
  private static final long SECOND = SimClient.SECOND;

  @Test
  void followsWritesAndSplitsButNotHousekeeping(@TempDir Path directory) {
    RaftstoreConfig config = RaftstoreConfig.defaults().with("raftstore.raft-log-gc-threshold", 1);
    try (SimCluster cluster = new SimCluster(88, 3, config, directory)) {
      SimClient client = new SimClient(cluster);
      client.put("z", "1");
      long writeIndex = status(cluster).appliedIndex();
      assertThat(status(cluster).dataIndex()).isEqualTo(writeIndex);

      ReplicationTest.replicate(cluster, "z");
      cluster.runNanos(3 * SECOND);
      RegionStatus status = status(cluster);
      ReplicationTest.transferLeader(cluster, status.region().getId(), status.region().getPeers(2));
      cluster.runNanos(60 * SECOND);
      long idleIndex = status(cluster).appliedIndex();
      assertThat(idleIndex).isGreaterThan(writeIndex);
      assertThat(status(cluster).dataIndex()).isEqualTo(writeIndex);

      MergeTest.split(cluster, "a", "m");
      cluster.runNanos(3 * SECOND);
      long splitIndex = status(cluster).dataIndex();
      assertThat(splitIndex).isGreaterThan(idleIndex);

      cluster.stop(0);
      cluster.start(0);
      cluster.runNanos(3 * SECOND);
      assertThat(status(cluster).dataIndex()).isGreaterThanOrEqualTo(splitIndex);
    }
  }

  private static RegionStatus status(SimCluster cluster) {
    return cluster
        .store(0)
        .region(ReplicationTest.locate(cluster, "z").getRegion().getId())
        .orElseThrow();
  }
}
