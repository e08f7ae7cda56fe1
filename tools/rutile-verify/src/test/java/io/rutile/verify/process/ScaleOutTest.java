package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.verify.check.LinearizabilityChecker.Verdict;
import io.rutile.verify.workload.BalanceTracker;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.PutLatency;
import io.rutile.verify.workload.RegisterWorkload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Adds a fourth store to three loaded ones. PD must balance replicas and leaders with a
 * near-minimal number of moves, without moving a region twice or failing a write.
 *
 * <p>PD has its default limits, but its tolerance is lowered to one region, since the default would
 * tolerate an imbalance of 80 small regions. Scheduling is paused until the new store has started,
 * to separate the latency impact of the moves from that of the store's startup.
 */
class ScaleOutTest {
  private static final int REGIONS = 80;
  private static final double MAX_SPREAD = 0.1;

  /** Enough values per region that PD does not consider it empty. */
  private static final int VALUES = 320;

  private static final int VALUE_BYTES = 8 << 10;

  /** RocksDB estimates the size of a small range well in SSTs, but only roughly in memtables. */
  private static final String SMALL_MEMTABLES =
      """

      [rocksdb.defaultcf]
      write-buffer-size = "1MB"
      """;

  /** The store limit allows 15 large regions a minute, or 75 small ones. */
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  /** The minimum number of writes in a latency window. */
  private static final int PUTS = 2_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  @Tag("night")
  void replicasAndLeadersAreBalancedOntoAFourthStore() {
    long seed = FirstSeed.get();
    System.out.println("seed " + seed);
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, 3, 1, SMALL_MEMTABLES);
        Connections connections = new Connections(cluster.pdEndpoint())) {
      PdCtlRunner ctl = new PdCtlRunner(directory, cluster.pdEndpoints());
      ctl.run("config", "set", "tolerant-size-ratio", "1");
      cluster.await("three replicas", () -> connections.isReplicated(3));
      PutLatency puts = new PutLatency(connections, "load", REGIONS);
      puts.keys().stream()
          .skip(1)
          .forEach(key -> cluster.await("a split", () -> connections.split(key)));
      puts.fill(VALUES, VALUE_BYTES, seed);
      awaitBalance(cluster, connections, new BalanceTracker(), 3);
      RegisterWorkload registers = new RegisterWorkload(connections, "registers");
      registers.start(seed);
      puts.start(seed);
      cluster.await("warm clients", () -> puts.puts() > PUTS);
      puts.take();
      cluster.await("clients make progress", () -> puts.puts() > PUTS);
      PutLatency.Window before = puts.take();

      BalanceTracker moves = new BalanceTracker();
      moves.sample(connections.regions());
      ctl.run("scheduler", "pause", "all", "600");
      puts.take();
      cluster.addStore();
      cluster.await("clients make progress", () -> puts.puts() > PUTS);
      PutLatency.Window start = puts.take();
      ctl.run("scheduler", "resume", "all");
      moves.sample(connections.regions());
      int movedEarly = moves.total();
      puts.take();
      long startNanos = System.nanoTime();
      awaitBalance(cluster, connections, moves, 4);
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
      PutLatency.Window during = puts.take();
      cluster.await("clients make progress", () -> puts.puts() > PUTS);
      moves.sample(connections.regions());
      int regions = connections.regions().size();
      puts.end();
      RegisterWorkload.Result result = registers.end();
      System.out.printf(
          "RESULT scale-out seed=%d regions=%d millis=%d moves=%d mostOfOneRegion=%d replicas=%s"
              + " leaders=%s movedEarly=%d calls=%d verdict=%s%n",
          seed,
          regions,
          millis,
          moves.total(),
          moves.maxPerRegion(),
          moves.replicas(),
          moves.leaders(),
          movedEarly,
          result.calls(),
          result.verdict());
      printPdLog(cluster, moves.regionsMovedRepeatedly());
      System.out.printf(
          "RESULT scale-out-puts before=%s storeStarts=%s balancing=%s p99Ratio=%.2f%n",
          before, start, during, during.p99Millis() / before.p99Millis());
      assertThat(result.verdict()).as("seed %d", seed).isEqualTo(Verdict.LINEARIZABLE);
      assertThat(during.failed()).as("seed %d, failed writes", seed).isZero();
      assertThat(moves.maxPerRegion()).as("seed %d", seed).isEqualTo(1);
      assertThat(moves.total())
          .as("seed %d, moves", seed)
          .isLessThanOrEqualTo((int) (3 * regions / 4.0 * (1 + MAX_SPREAD)));
    }
  }

  private static void awaitBalance(
      ClusterProcesses cluster, Connections connections, BalanceTracker moves, int stores) {
    cluster.await(
        "stores within a tenth of the mean",
        TIMEOUT,
        () -> {
          moves.sample(connections.regions());
          return moves.isBalanced(stores, MAX_SPREAD) && connections.isReplicated(3);
        });
  }

  /** Prints the lines of PD's log about these regions. */
  private static void printPdLog(ClusterProcesses cluster, List<Long> regions) {
    try (Stream<String> lines = Files.lines(cluster.pdLog())) {
      lines
          .filter(line -> regions.stream().anyMatch(id -> line.contains("{region " + id + ",")))
          .forEach(System.out::println);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
