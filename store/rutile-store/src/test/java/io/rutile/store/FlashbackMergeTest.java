package io.rutile.store;

import static io.rutile.store.ReplicationTest.locate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FlashbackMergeTest {
  @Test
  void mergeIntoARegionInFlashbackIsRejected(@TempDir Path directory) {
    try (SimCluster cluster = new SimCluster(7, 3, RaftstoreConfig.defaults(), directory)) {
      SimClient client = MergeTest.splitInTwo(cluster);
      setFlashback(cluster, "z", 100);
      MergeTest.sendMergeOperator(cluster, "a", "z");
      cluster.runNanos(10 * SimClient.SECOND);
      assertThat(locate(cluster, "a").getRegion().getId())
          .isNotEqualTo(locate(cluster, "z").getRegion().getId());
      client.put("a", "3");
      setFlashback(cluster, "z", 0);
      MergeTest.merge(cluster, "a", "z");
    }
  }

  private static void setFlashback(SimCluster cluster, String key, long startTs) {
    RegionHeartbeatRequest region = locate(cluster, key);
    CompletionStage<Void> done =
        cluster
            .store(cluster.indexOf(region.getLeader().getStoreId()))
            .setFlashback(SimClient.context(region), startTs);
    cluster.runNanos(5 * SimClient.SECOND);
    assertThat(done).isCompleted();
  }
}
