package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.verify.check.DependencyChecker.Anomaly;
import io.rutile.verify.check.DependencyChecker.Cycle;
import io.rutile.verify.check.TimestampReplayChecker.Violation;
import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.SkewWorkload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs one workload twice: without validation it must have dependency cycles, and with validation
 * none, while regions split, stores fail and clients crash. {@code -Drutile.faults} sets the number
 * of failovers.
 */
@Tag("night")
class SerializableHistoryTest {
  private static final int STORES = 3;
  private static final int UPDATES_PER_STEP = 30;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final long seed = FirstSeed.get();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void onlySnapshotIsolationHasCycles() {
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, STORES);
        Connections connections = new Connections(cluster.pdEndpoint())) {
      cluster.await("three replicas", () -> connections.isReplicated(STORES));
      checkSnapshotIsolation(cluster, connections);
      checkSerializable(cluster, connections);
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("replay with -Drutile.seed=" + seed, e);
    }
  }

  private void checkSnapshotIsolation(ClusterProcesses cluster, Connections connections) {
    SkewWorkload workload = new SkewWorkload(cluster.pdEndpoint(), connections.db(), "a", false);
    List<Anomaly> expected = List.of(Anomaly.WRITE_SKEW, Anomaly.PHANTOM);
    workload.start(seed);
    List<Violation> violations;
    try {
      cluster.await(
          "write skew and a phantom",
          TIMEOUT,
          () -> workload.updates() > 0 && anomalies(workload).containsAll(expected));
    } finally {
      violations = workload.end();
    }
    System.out.println(
        "RESULT snapshot isolation " + workload + " cycles=" + workload.cycles().count());
    assertThat(violations.stream().limit(3)).isEmpty();
  }

  private void checkSerializable(ClusterProcesses cluster, Connections connections) {
    SkewWorkload workload = new SkewWorkload(cluster.pdEndpoint(), connections.db(), "b", true);
    List<byte[]> splits = workload.splitKeys();
    workload.start(seed);
    for (byte[] key : splits) {
      awaitUpdates(cluster, workload);
      cluster.await("a split", () -> connections.split(key));
    }
    for (int round = 0; round < Integer.getInteger("rutile.faults", 2); round++) {
      awaitUpdates(cluster, workload);
      int victim = leader(cluster, connections, splits.get(round % splits.size()));
      if (round % 2 == 0) {
        cluster.pause(victim);
        awaitUpdates(cluster, workload);
        cluster.resume(victim);
      } else {
        cluster.kill(victim);
        awaitUpdates(cluster, workload);
        cluster.restart(victim);
      }
      cluster.awaitServing();
    }
    cluster.await("client crashes", TIMEOUT, () -> workload.crashes() >= 3);

    List<Violation> violations = workload.end();
    System.out.println("RESULT serializable " + workload + " cycles=" + workload.cycles().count());
    assertThat(workload.cycles().limit(3)).isEmpty();
    assertThat(violations.stream().limit(3)).isEmpty();
  }

  private static List<Anomaly> anomalies(SkewWorkload workload) {
    return workload.cycles().map(Cycle::anomaly).distinct().toList();
  }

  private static void awaitUpdates(ClusterProcesses cluster, SkewWorkload workload) {
    int target = workload.updates() + UPDATES_PER_STEP;
    cluster.await("commits", TIMEOUT, () -> workload.updates() >= target);
  }

  private static int leader(ClusterProcesses cluster, Connections connections, byte[] key) {
    cluster.await("a leader", () -> connections.leaderStoreOf(key).isPresent());
    long storeId = connections.leaderStoreOf(key).orElseThrow();
    return IntStream.range(0, STORES)
        .filter(store -> connections.storeIdByAddress(cluster.address(store)) == storeId)
        .findFirst()
        .orElseThrow();
  }
}
