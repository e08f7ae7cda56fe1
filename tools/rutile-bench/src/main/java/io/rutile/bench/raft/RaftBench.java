package io.rutile.bench.raft;

import io.rutile.base.clock.Clock;
import io.rutile.base.file.Directories;
import io.rutile.base.file.TempDirectory;
import io.rutile.bench.flags.SecondsConverter;
import io.rutile.store.settings.RaftstoreConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code rutile bench raft}: measures the cost of replication alone, and of idle regions.
 *
 * <p>A fixed number of writes is in flight, round-robin over all regions. A write is acknowledged
 * once a majority has synced it and the leader has applied it, and the acknowledging thread starts
 * the next one. So the load has no thread of its own to wake up.
 */
@Command(
    name = "raft",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Benchmarks Raft with in-process stores that use real logs, engines and"
            + " connections: first with writes to all regions, then idle.")
public final class RaftBench implements Callable<Integer> {
  @Spec @Nullable CommandSpec spec;

  @Option(
      names = "--stores",
      defaultValue = "3",
      description = "Number of stores (default: ${DEFAULT-VALUE}).")
  int stores;

  @Option(
      names = "--regions",
      defaultValue = "16",
      description = "Number of regions (default: ${DEFAULT-VALUE}).")
  int regions;

  @Mixin LoadOptions load = new LoadOptions();

  @Option(
      names = "--no-join",
      description = "Propose one Raft log entry per write instead of batching concurrent writes.")
  boolean noBatching;

  @Option(
      names = "--state-machine",
      defaultValue = "counting",
      description =
          "State machine to apply entries to: ${COMPLETION-CANDIDATES} (default:"
              + " ${DEFAULT-VALUE}).")
  StateMachine machine = StateMachine.COUNTING;

  @Option(
      names = "--store-loops",
      defaultValue = "1",
      description = "Number of Raft threads per store (default: ${DEFAULT-VALUE}).")
  int storeLoops;

  @Option(
      names = "--log-writers",
      defaultValue = "0",
      description =
          "Number of Raft log writer threads per store; with 0 the Raft threads write"
              + " the log (default: ${DEFAULT-VALUE}).")
  int logWriters;

  @Option(
      names = "--apply-workers",
      defaultValue = "1",
      description = "Number of apply threads per store (default: ${DEFAULT-VALUE}).")
  int applyWorkers;

  @Option(
      names = "--idle",
      converter = SecondsConverter.class,
      defaultValue = "0",
      description =
          "Duration of the idle measurement in seconds, with all regions hibernated; 0"
              + " to skip it (default: ${DEFAULT-VALUE}).")
  int idleSeconds;

  private final Clock clock = Clock.system();

  @Override
  public Integer call() throws IOException {
    PrintWriter out =
        spec == null ? new PrintWriter(System.out, true) : spec.commandLine().getOut();
    Path directory = TempDirectory.create("rutile-bench-raft");
    try (RaftCluster cluster = new RaftCluster(directory, stores, machine, config())) {
      cluster.populate(regions);
      boolean succeeded = true;
      if (load.durationSeconds > 0) {
        RaftLoad.Result result = new RaftLoad(load, clock, cluster.writes(load.entryBytes)).run();
        out.printf(
            Locale.ROOT,
            "raft stores=%d regions=%d machine=%s joined=%b %s%n",
            stores,
            regions,
            machine.name().toLowerCase(Locale.ROOT),
            !noBatching,
            result);
        succeeded = result.failed() == 0;
      }
      if (idleSeconds > 0) {
        measureIdle(cluster, out);
      }
      out.flush();
      return succeeded ? 0 : 1;
    } finally {
      Directories.delete(directory);
    }
  }

  private RaftstoreConfig config() {
    return RaftstoreConfig.defaults()
        .with("raftstore.cmd-batch", !noBatching)
        .with("raftstore.store-pool-size", storeLoops)
        .with("raftstore.apply-pool-size", applyWorkers)
        .with("raftstore.store-io-pool-size", logWriters);
  }

  private void measureIdle(RaftCluster cluster, PrintWriter out) throws IOException {
    cluster.awaitHibernation();
    System.gc(); // Exclude the load's garbage from the idle footprint.
    long startCpuNanos = RaftLoad.cpuNanos();
    long deadlineNanos = clock.monotonicNanos() + TimeUnit.SECONDS.toNanos(idleSeconds);
    clock.awaitMonotonic(deadlineNanos);
    double cpuShare =
        (double) (RaftLoad.cpuNanos() - startCpuNanos) / TimeUnit.SECONDS.toNanos(idleSeconds);
    out.printf(
        Locale.ROOT,
        "raft idle stores=%d regions=%d seconds=%d cpuPercentOfOneCore=%.1f rssMiB=%d threads=%d%n",
        stores,
        regions,
        idleSeconds,
        100 * cpuShare,
        rssKib() >> 10,
        ManagementFactory.getThreadMXBean().getThreadCount());
  }

  /** Returns the resident set size in KiB, or 0 on systems without {@code /proc}. */
  private static long rssKib() throws IOException {
    Path status = Path.of("/proc/self/status");
    if (!Files.isReadable(status)) {
      return 0;
    }
    for (String line : Files.readAllLines(status)) {
      if (line.startsWith("VmRSS:")) {
        return Long.parseLong(line.replaceAll("\\D", ""));
      }
    }
    return 0;
  }
}
