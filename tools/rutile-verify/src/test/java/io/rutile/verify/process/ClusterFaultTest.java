package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.verify.check.LinearizabilityChecker.Verdict;
import io.rutile.verify.workload.BankWorkload;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.Keys;
import io.rutile.verify.workload.RegisterWorkload;
import io.rutile.verify.workload.WriteAvailabilityProbe;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests one failover between real processes, in every build. The nightly swarm test covers all
 * other faults.
 */
class ClusterFaultTest {
  private static final int STORES = 3;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void workloadsSurviveAKilledLeader() {
    long seed = FirstSeed.get();
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, STORES);
        Connections connections = new Connections(cluster.pdEndpoint())) {
      cluster.await("three replicas", () -> connections.isReplicated(STORES));
      for (byte[] key : Keys.SPLITS) {
        cluster.await("a split", () -> connections.split(key));
      }
      RegisterWorkload registers = new RegisterWorkload(connections, "registers");
      BankWorkload bank = new BankWorkload(connections, "bank");
      WriteAvailabilityProbe probe = new WriteAvailabilityProbe(connections, "probe");
      registers.start(seed);
      bank.start(seed);
      probe.start();
      awaitProgress(cluster, probe, registers, bank);

      long leader = connections.leaderStoreOf(Keys.key("probe", 0)).orElseThrow();
      int victim =
          IntStream.range(0, STORES)
              .filter(store -> connections.storeIdByAddress(cluster.address(store)) == leader)
              .findFirst()
              .orElseThrow();
      cluster.kill(victim);
      awaitProgress(cluster, probe, registers, bank);
      cluster.restart(victim);
      cluster.awaitServing();
      awaitProgress(cluster, probe, registers, bank);
      cluster.await("three replicas", () -> connections.isReplicated(STORES));

      probe.end();
      assertThat(bank.end().violations()).as("seed %d", seed).isEmpty();
      RegisterWorkload.Result history = registers.end();
      assertThat(history.verdict())
          .as("seed %d: %s", seed, history.failedHistory())
          .isEqualTo(Verdict.LINEARIZABLE);
    }
  }

  private static void awaitProgress(
      ClusterProcesses cluster,
      WriteAvailabilityProbe probe,
      RegisterWorkload registers,
      BankWorkload bank) {
    long now = System.nanoTime();
    cluster.await(
        "all regions accept writes", Duration.ofMinutes(1), () -> probe.hasWrittenAfter(now));
    int calls = registers.callCount();
    int moves = bank.transfers();
    cluster.await(
        "clients make progress",
        Duration.ofMinutes(1),
        () -> registers.callCount() > calls + 100 && bank.transfers() > moves + 5);
  }
}
