package io.rutile.bench.load;

import io.rutile.base.file.Directories;
import io.rutile.base.file.TempDirectory;
import io.rutile.bench.copr.CoprBench;
import io.rutile.bench.copr.TidbCalls;
import io.rutile.bench.flags.SecondsConverter;
import io.rutile.bench.oltp.CeilingBench;
import io.rutile.bench.oltp.OltpBench;
import io.rutile.bench.raft.RaftBench;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile bench}: runs a load against a cluster and two baselines. */
@Command(
    name = "bench",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    subcommands = {
      OltpBench.class,
      CeilingBench.class,
      TsoBench.class,
      SerializableBench.class,
      RaftBench.class,
      CoprBench.class,
      TidbCalls.class
    },
    description =
        "Benchmarks a cluster against two baselines in the same run: a bare gRPC echo"
            + " of the same messages, and the bare storage engine. With --beside, also"
            + " benchmarks a second cluster. Both the results and their ratios depend on the"
            + " hardware, so compare only runs from the same machine.")
public final class BenchCommand implements Callable<Integer> {
  /** The warm-up before each measurement, which fills queues and raises CPU clock speeds. */
  private static final int ROUND_WARMUP_SECONDS = 1;

  @Spec @Nullable CommandSpec spec;

  @Parameters(
      index = "0",
      arity = "0..1",
      description = "API to benchmark: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  LoadConfig.Mode mode = LoadConfig.Mode.RAW;

  @Parameters(
      index = "1",
      arity = "0..1",
      description = "Operations: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  LoadConfig.Workload workload = LoadConfig.Workload.GET;

  @Option(
      names = "--pd",
      split = ",",
      defaultValue = "${env:RUTILE_PD:-127.0.0.1:2379}",
      description = "PD endpoints (default: the variable RUTILE_PD, or 127.0.0.1:2379).")
  List<String> pd = List.of();

  @Option(
      names = "--beside",
      split = ",",
      paramLabel = "PD",
      description =
          "PD endpoints of a second Rutile or TiKV cluster that gets the same load in"
              + " interleaved runs.")
  List<String> secondClusterPd = List.of();

  @Option(
      names = "--threads",
      defaultValue = "8",
      description = "Number of concurrent closed-loop clients (default: ${DEFAULT-VALUE}).")
  int threads;

  @Option(
      names = "--connections",
      defaultValue = "2",
      description = "Number of connections to each store (default: ${DEFAULT-VALUE}).")
  int connections;

  @Option(
      names = "--batch",
      defaultValue = "32",
      description =
          "Number of requests that a client sends in one BatchCommands message (default:"
              + " ${DEFAULT-VALUE}).")
  int batch;

  @Option(
      names = "--value-size",
      defaultValue = "100",
      description = "Value size in bytes (default: ${DEFAULT-VALUE}).")
  int valueBytes;

  @Option(
      names = "--keys",
      defaultValue = "100000",
      description = "Number of distinct keys (default: ${DEFAULT-VALUE}).")
  long keys;

  @Option(
      names = "--distribution",
      defaultValue = "uniform",
      description = "Key distribution: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  LoadConfig.Distribution distribution = LoadConfig.Distribution.UNIFORM;

  @Option(
      names = "--read-percent",
      defaultValue = "50",
      description = "Share of reads in the mixed workload (default: ${DEFAULT-VALUE}).")
  int readPercent;

  @Option(
      names = "--scan-limit",
      defaultValue = "100",
      description = "Number of rows per scan (default: ${DEFAULT-VALUE}).")
  int scanLimit;

  @Option(
      names = "--txn-keys",
      defaultValue = "1",
      description =
          "Number of adjacent keys that a transaction writes (default: ${DEFAULT-VALUE}).")
  int txnKeys;

  @Option(
      names = "--commit",
      defaultValue = "two_phase",
      description =
          "Transaction commit protocol: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  LoadConfig.Commit commit = LoadConfig.Commit.TWO_PHASE;

  @Option(
      names = "--rate",
      defaultValue = "0",
      description =
          "Target rate in total operations per second; latency is then measured from"
              + " each operation's scheduled start. 0 for no limit (default: ${DEFAULT-VALUE}).")
  int rate;

  @Option(
      names = "--warmup",
      converter = SecondsConverter.class,
      defaultValue = "5",
      description = "Warm-up time in seconds (default: ${DEFAULT-VALUE}).")
  int warmupSeconds;

  @Option(
      names = "--duration",
      converter = SecondsConverter.class,
      defaultValue = "5",
      description = "Duration of a measurement in seconds (default: ${DEFAULT-VALUE}).")
  int durationSeconds;

  @Option(
      names = "--rounds",
      defaultValue = "3",
      description =
          "Number of interleaved rounds of measuring the cluster and the baselines"
              + " (default: ${DEFAULT-VALUE}).")
  int rounds;

  @Option(
      names = "--seed",
      defaultValue = "1",
      description = "Random seed for keys and operations.")
  long seed;

  @Option(names = "--no-load", description = "Skip loading the keys before the run.")
  boolean noLoad;

  @Option(names = "--no-limits", description = "Skip the baselines.")
  boolean noBaselines;

  @Option(
      names = "--limit-dir",
      paramLabel = "DIR",
      description =
          "Data directory of the bare engine baseline; use the same disk as the stores"
              + " (default: a temporary directory).")
  @Nullable Path baselineDirectory;

  @Option(names = "--json", description = "Print the result as JSON.")
  boolean json;

  @Override
  public Integer call() throws Exception {
    LoadConfig config = config();
    Progress progress =
        new Progress(
            !json && System.console() != null,
            json ? _ -> {} : requireSpec().commandLine().getErr()::println);
    try (ClusterTarget cluster = new ClusterTarget("cluster", config, pd);
        @Nullable ClusterTarget other =
            secondClusterPd.isEmpty()
                ? null
                : new ClusterTarget("beside", config, secondClusterPd)) {
      List<Target> targets = new ArrayList<>();
      for (ClusterTarget target : other == null ? List.of(cluster) : List.of(cluster, other)) {
        if (!noLoad && config.workload() != LoadConfig.Workload.PUT) {
          target.load(progress);
        }
        targets.add(target);
      }
      if (noBaselines) {
        measure(config, targets, progress);
      } else {
        measureWithBaselines(config, targets, progress);
      }
    }
    return 0;
  }

  private void measureWithBaselines(LoadConfig config, List<Target> clusters, Progress progress)
      throws InterruptedException, IOException {
    Path directory = createBaselineDirectory();
    try (Target echo = new EchoTarget(config);
        Target engine = new EngineBaseline(config, directory.resolve("db"))) {
      List<Target> targets = new ArrayList<>(clusters);
      targets.add(echo);
      targets.add(engine);
      measure(config, targets, progress);
    } finally {
      Directories.delete(directory);
    }
  }

  /**
   * Warms up all targets and this process, then measures the targets in interleaved rounds, so that
   * changes in the machine's speed affect them equally. Every other round runs in reverse order, so
   * that no target always goes first.
   */
  private void measure(LoadConfig config, List<Target> targets, Progress progress)
      throws InterruptedException {
    for (Target target : targets.reversed()) {
      target.run(config.warmupSeconds(), 0, progress);
    }
    for (int round = 0; round < config.rounds(); round++) {
      for (Target target : round % 2 == 0 ? targets : targets.reversed()) {
        target.run(
            Math.min(config.warmupSeconds(), ROUND_WARMUP_SECONDS),
            config.durationSeconds(),
            progress);
      }
    }
    List<Measurement> results = targets.stream().map(Target::measurement).toList();
    results.forEach(Measurement::requireOperations);
    print(new Report(config, results));
  }

  private LoadConfig config() {
    try {
      return new LoadConfig(
          mode,
          workload,
          threads,
          connections,
          batch,
          valueBytes,
          keys,
          distribution,
          readPercent,
          scanLimit,
          txnKeys,
          commit,
          rate,
          warmupSeconds,
          durationSeconds,
          rounds,
          seed);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(requireSpec().commandLine(), e.getMessage());
    }
  }

  private Path createBaselineDirectory() throws IOException {
    Path parent = baselineDirectory;
    if (parent == null) {
      return TempDirectory.create("rutile-bench");
    }
    Files.createDirectories(parent);
    return Files.createTempDirectory(parent, "rutile-bench");
  }

  private void print(Report report) {
    PrintWriter out = requireSpec().commandLine().getOut();
    out.println(json ? report.toJson() : report.toText());
    out.flush();
  }

  private CommandSpec requireSpec() {
    if (spec == null) {
      throw new IllegalStateException("not run by picocli");
    }
    return spec;
  }
}
