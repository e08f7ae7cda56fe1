package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.verify.check.LinearizabilityChecker.Verdict;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.PutLatency;
import io.rutile.verify.workload.RegisterWorkload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restarts three loaded stores one at a time, evicting their leaders first, as an upgrade does.
 * Meanwhile regions are scattered and balanced. PD must not transfer a leader to the store that is
 * about to stop.
 */
class RollingRestartTest {
  private static final int REGIONS = 12;

  /** How many times regions are scattered while a store has no leaders. */
  private static final int SCATTERS = 3;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  @Tag("night")
  void pdDoesNotTransferLeadersToAnEvictedStore() {
    long seed = FirstSeed.get();
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, 3);
        Connections connections = new Connections(cluster.pdEndpoint())) {
      PdCtlRunner ctl = new PdCtlRunner(directory, cluster.pdEndpoints());
      // By default, PD gives an empty store a leader only from a store that has at least 11
      // leaders.
      ctl.run("config", "set", "tolerant-size-ratio", "1");
      cluster.await("three replicas", () -> connections.isReplicated(3));
      PutLatency puts = new PutLatency(connections, "load", REGIONS);
      puts.keys().stream()
          .skip(1)
          .forEach(key -> cluster.await("a split", () -> connections.split(key)));
      RegisterWorkload registers = new RegisterWorkload(connections, "registers");
      registers.start(seed);
      puts.start(seed);
      int scattered = 0;
      for (int store = 0; store < cluster.size(); store++) {
        long id = connections.storeIdByAddress(cluster.address(store));
        ctl.run("scheduler", "add", "evict-leader-scheduler", Long.toString(id));
        cluster.await("store " + id + " has no leaders", () -> leaderCount(connections, id) == 0);
        long firstLine = pdLogLines(cluster);
        for (int i = 0; i < SCATTERS; i++) {
          int answered = registers.callCount();
          PdClient.await(connections.pd().scatterRegions(regionIds(connections), "table-" + i));
          scattered++;
          cluster.await("clients make progress", () -> registers.callCount() > answered + 200);
        }
        assertThat(transfersTo(cluster, id, firstLine)).as("seed %d", seed).isEmpty();
        // An election may have brought a leader back to the store.
        cluster.await("store " + id + " has no leaders", () -> leaderCount(connections, id) == 0);
        cluster.stop(store);
        cluster.restart(store);
        cluster.awaitServing();
        ctl.run("scheduler", "remove", "evict-leader-scheduler-" + id);
        cluster.await("store " + id + " has leaders again", () -> leaderCount(connections, id) > 0);
      }
      PutLatency.Window window = puts.take();
      puts.end();
      RegisterWorkload.Result result = registers.end();
      System.out.printf(
          "RESULT rolling-restart seed=%d scattered=%d puts=%s calls=%d verdict=%s%n",
          seed, scattered, window, result.calls(), result.verdict());
      assertThat(result.verdict()).as("seed %d", seed).isEqualTo(Verdict.LINEARIZABLE);
    }
  }

  private static List<Long> regionIds(Connections connections) {
    return connections.regions().stream().map(info -> info.region().getId()).toList();
  }

  private static long leaderCount(Connections connections, long store) {
    return connections.regions().stream()
        .map(RegionInfo::leader)
        .filter(leader -> leader != null && leader.getStoreId() == store)
        .count();
  }

  private static long pdLogLines(ClusterProcesses cluster) {
    try (Stream<String> lines = Files.lines(cluster.pdLog())) {
      return lines.count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * The operators in PD's log, from line {@code firstLine} on, that transfer a leader to the store.
   */
  private static List<String> transfersTo(ClusterProcesses cluster, long store, long firstLine) {
    try (Stream<String> lines = Files.lines(cluster.pdLog())) {
      return lines
          .skip(firstLine)
          .filter(line -> line.contains("add operator"))
          .filter(
              line -> line.matches(".*transfer leader from store \\d+ to store " + store + "\\D.*"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
