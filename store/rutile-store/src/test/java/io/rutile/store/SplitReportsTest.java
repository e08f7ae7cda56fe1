package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** PD's view of the key space while a region splits. */
class SplitReportsTest {
  @TempDir Path directory;

  private boolean hadHole;

  @Test
  void pdSeesNoHoleInTheKeySpaceDuringASplit() {
    try (SimCluster cluster = new SimCluster(73, 3, RaftstoreConfig.defaults(), directory)) {
      new SimClient(cluster).put("a", "1");
      ReplicationTest.replicate(cluster, "a");
      var location = ReplicationTest.locate(cluster, "a");
      var split =
          cluster
              .store(cluster.indexOf(location.getLeader().getStoreId()))
              .splitRegion(
                  location.getRegion().getId(),
                  location.getRegion().getRegionEpoch(),
                  List.of(SimClient.bytes("g"), SimClient.bytes("m")));

      assertThat(cluster.runUntil(() -> hasThreeRegions(cluster), 10 * SimClient.SECOND)).isTrue();
      assertThat(cluster.runUntil(() -> !hasThreeRegions(cluster), 10 * SimClient.SECOND))
          .isFalse();
      assertThat(hadHole).isFalse();
      assertThat(split.toCompletableFuture()).isCompleted();
    }
  }

  private boolean hasThreeRegions(SimCluster cluster) {
    long regions =
        List.of("a", "h", "z").stream()
            .map(key -> cluster.pd().locate(SimClient.bytes(key)))
            .peek(found -> hadHole |= found == null)
            .map(found -> found == null ? 0 : found.getRegion().getId())
            .distinct()
            .count();
    return regions == 3;
  }
}
