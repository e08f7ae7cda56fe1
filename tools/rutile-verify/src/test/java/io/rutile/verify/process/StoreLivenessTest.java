package io.rutile.verify.process;

import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.Keys;
import io.rutile.verify.workload.WriteAvailabilityProbe;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests failover between real processes, with a Raft election timeout so long that only store
 * liveness can trigger it.
 */
@Tag("night")
class StoreLivenessTest {
  private static final int STORES = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(40);
  private static final String LIVENESS_ONLY =
      """
      raft-election-timeout-ticks = 3000
      store-liveness-timeout = "1s"
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void writesResumeAfterAOneWayPartitionAndAKilledLeader() {
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, STORES, 1, LIVENESS_ONLY);
        Connections connections = new Connections(cluster.pdEndpoint())) {
      cluster.await("three replicas", () -> connections.isReplicated(STORES));
      WriteAvailabilityProbe probe = new WriteAvailabilityProbe(connections, "probe");
      probe.start();
      try {
        awaitWrites(cluster, probe);
        int oldLeader = leader(cluster, connections);
        IntStream.range(0, STORES)
            .filter(other -> other != oldLeader)
            .forEach(other -> cluster.link(other, oldLeader, Links.State.CUT));
        cluster.await("another leader", TIMEOUT, () -> leader(cluster, connections) != oldLeader);
        awaitWrites(cluster, probe);

        cluster.healLinks();
        cluster.kill(leader(cluster, connections));
        awaitWrites(cluster, probe);
      } finally {
        probe.end();
      }
    }
  }

  private static void awaitWrites(ClusterProcesses cluster, WriteAvailabilityProbe probe) {
    long now = System.nanoTime();
    cluster.await("writes", TIMEOUT, () -> probe.hasWrittenAfter(now));
  }

  private static int leader(ClusterProcesses cluster, Connections connections) {
    long storeId = connections.leaderStoreOf(Keys.key("probe", 0)).orElseThrow();
    return IntStream.range(0, STORES)
        .filter(store -> connections.storeIdByAddress(cluster.address(store)) == storeId)
        .findFirst()
        .orElseThrow();
  }
}
