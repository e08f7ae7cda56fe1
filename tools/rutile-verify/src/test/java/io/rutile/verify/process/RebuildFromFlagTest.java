package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.file.Directories;
import io.rutile.client.Bytes;
import io.rutile.client.pd.PdClient;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.restore.StoreCopies;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code pd-server --rebuild-from} the way an operator runs it after PD's data directory is
 * lost.
 */
@Tag("night")
class RebuildFromFlagTest {
  private static final Bytes KEY = Bytes.of("key");

  @TempDir Path directory;

  @Test
  void theClusterContinuesAndTheFlagIsIgnoredAtTheNextStart() throws IOException {
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, 1)) {
      long clusterId;
      long timestamp;
      try (Connections before = new Connections(cluster.pdEndpoint())) {
        before.raw().put(KEY, KEY);
        clusterId = before.pd().clusterId();
        timestamp = PdClient.await(before.pd().tso());
      }
      StoreCopies copies = new StoreCopies(null, Duration.ofSeconds(10));
      String clusterKey = new MetaPaths(clusterId).cluster();
      cluster.await(
          "the store has a copy",
          () ->
              copies.fetch(List.of(cluster.statusAddress(0))).copies().stream()
                  .anyMatch(copy -> copy.pairs().containsKey(clusterKey)));
      cluster.killPd();
      Directories.delete(cluster.pdDirectory(0));

      for (int start = 0; start < 2; start++) {
        cluster.restartPd(0, "--rebuild-from", cluster.statusAddress(0));
        cluster.awaitPd(0);
        try (Connections after = new Connections(cluster.pdEndpoint())) {
          assertThat(after.pd().clusterId()).isEqualTo(clusterId);
          assertThat(Connections.withRetries(() -> after.raw().get(KEY))).contains(KEY);
          assertThat(PdClient.await(after.pd().tso())).isGreaterThan(timestamp);
        }
        cluster.killPd();
      }
      assertThat(Files.readString(cluster.pdLog()))
          .containsOnlyOnce("rebuilt PD from the stores")
          .contains("remove the flag");
    }
  }
}
