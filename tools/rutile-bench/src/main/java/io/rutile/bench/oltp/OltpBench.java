package io.rutile.bench.oltp;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.bench.error.BenchException;
import io.rutile.bench.flags.SecondsConverter;
import io.rutile.bench.oltp.ClusterUnderTest.Round;
import io.rutile.client.internal.route.Futures;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code rutile bench oltp}. The workload runs on all clusters concurrently, so changes in machine
 * speed affect them equally.
 */
@Command(
    name = "oltp",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Sends the requests that TiDB sends for sysbench to one or more clusters at the same time,"
            + " and reports what a transaction costs their stores: CPU, JIT compilation, context"
            + " switches, read and write system calls, and bytes allocated and written. Cost measurement"
            + " requires Linux. The tables are not removed from a running cluster.")
public final class OltpBench implements Callable<Integer> {
  @Spec @Nullable CommandSpec spec;

  @Parameters(
      paramLabel = "LOAD",
      description = "Workloads to run: ${COMPLETION-CANDIDATES} (default: all).")
  List<SysbenchWorkload> workloads = List.of(SysbenchWorkload.values());

  @Option(
      names = "--dist",
      paramLabel = "NAME=DIR",
      description =
          "Starts a temporary cluster from the distribution in DIR. Repeatable; the first cluster"
              + " is the baseline.")
  Map<String, Path> distributions = new LinkedHashMap<>();

  @Option(
      names = "--pd",
      paramLabel = "NAME=ADDRESS",
      description = "Uses the running cluster that has this PD endpoint. Repeatable.")
  Map<String, String> runningClusters = new LinkedHashMap<>();

  @Option(
      names = "--pid",
      paramLabel = "NAME=PID[,PID...]",
      description = "Process IDs of the stores to measure in a running cluster. Repeatable.")
  Map<String, String> pids = new LinkedHashMap<>();

  @ArgGroup(exclusive = false)
  @Nullable Certificates certificates;

  @Option(names = "--regions", description = "Splits the tables into about this many regions.")
  int regions;

  @Option(
      names = "--stores",
      description = "Number of stores in a temporary cluster (default: ${DEFAULT-VALUE}).")
  int stores = 1;

  @Option(
      names = "--port",
      description = "First port of the temporary clusters (default: ${DEFAULT-VALUE}).")
  int port = 31000;

  @Option(
      names = "--rows",
      description = "Number of rows in each of the two tables (default: ${DEFAULT-VALUE}).")
  int rows = 200_000;

  @Option(
      names = "--threads",
      description = "Number of concurrent sessions per cluster (default: ${DEFAULT-VALUE}).")
  int threads = 16;

  @Option(
      names = "--rate",
      description =
          "Transactions per second per cluster; 0 for no limit (default: ${DEFAULT-VALUE}).")
  int rate;

  @Option(
      names = "--warmup",
      converter = SecondsConverter.class,
      description = "Warm-up time per workload, in seconds (default: ${DEFAULT-VALUE}).")
  int warmupSeconds = 30;

  @Option(
      names = "--duration",
      converter = SecondsConverter.class,
      description = "Duration of a round in seconds (default: ${DEFAULT-VALUE}).")
  int durationSeconds = 5;

  @Option(names = "--rounds", description = "Number of rounds (default: ${DEFAULT-VALUE}).")
  int rounds = 3;

  @Option(names = "--seed", description = "Random seed for keys and values.")
  long seed = 1;

  @Option(names = "--no-load", description = "Use the rows that an earlier run inserted.")
  boolean noLoad;

  @Option(
      names = "--floor",
      description =
          "Also measures the floor: a gRPC server that only returns canned responses and syncs"
              + " writes to a log. It uses the first cluster's PD.")
  boolean floor;

  private ChannelOptions channelOptions = ChannelOptions.DEFAULT;
  private @Nullable String firstPd;

  private final List<ClusterUnderTest> clusters = new ArrayList<>();

  @Override
  public Integer call() throws IOException {
    validate();
    try (TlsIdentity tls = certificates == null ? null : certificates.load();
        Workspace scratch = new Workspace("rutile-oltp")) {
      channelOptions = ChannelOptions.of(tls);
      run(scratch);
    }
    return 0;
  }

  private List<Long> pidsOf(String name) {
    String pidList = pids.get(name);
    return pidList == null ? List.of() : Stream.of(pidList.split(",")).map(Long::valueOf).toList();
  }

  private void run(Workspace scratch) throws IOException {
    try {
      startClusters(scratch);
      runningClusters.forEach((name, pd) -> connect(name, pd, pidsOf(name)));
      runOnAllClusters(target -> {
        if (!noLoad) {
          target.sessions().createTables();
        }
        target.sessions().split(regions);
        return target;
      });
      if (floor) {
        startFloor(scratch.startEchoStore());
      }
      print(Comparison.HEADER);
      workloads.forEach(this::compare);
    } finally {
      clusters.forEach(target -> target.database().close());
    }
  }

  private void validate() {
    require(
        !distributions.isEmpty() || !runningClusters.isEmpty(),
        "name a cluster with --dist or --pd");
    require(
        runningClusters.keySet().containsAll(pids.keySet()), "--pid needs a --pd of the same name");
    require(!noLoad || distributions.isEmpty(), "--no-load cannot be used with --dist");
    require(
        stores > 0 && rows > 0 && threads > 0 && durationSeconds > 0 && rounds > 0,
        "--stores, --rows, --threads, --duration and --rounds must be positive");
    require(
        rate >= 0 && warmupSeconds >= 0 && regions >= 0,
        "--rate, --warmup and --regions must not be negative");
    require(
        pids.values().stream().allMatch(pidList -> pidList.matches("\\d{1,18}(,\\d{1,18})*")),
        "--pid takes process IDs, separated by commas");
    require(
        certificates == null || (distributions.isEmpty() && !floor),
        "TLS cannot be used with --dist or --floor");
    require(
        port > 0 && port + (long) distributions.size() * LocalCluster.portsFor(stores) <= 1 << 16,
        "--port is out of range");
    for (Path home : distributions.values()) {
      require(Files.isExecutable(home.resolve("bin/rutile")), home + " has no bin/rutile");
    }
  }

  private void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
    }
  }

  private void startClusters(Workspace scratch) throws IOException {
    List<LocalCluster> started = new ArrayList<>();
    for (Path home : distributions.values()) {
      int firstPort = port + started.size() * LocalCluster.portsFor(stores);
      started.add(scratch.startCluster(home, firstPort, stores, LocalCluster.StoreOptions.NONE));
    }
    for (String name : distributions.keySet()) {
      LocalCluster cluster = started.get(clusters.size());
      cluster.awaitStarted();
      connect(name, cluster.pdAddress(), cluster.storePids());
    }
  }

  private void startFloor(Process echo) throws IOException {
    String echoPort = echo.inputReader().readLine();
    if (echoPort == null) {
      throw new BenchException(ErrorCategory.BUG, "failed to start the echo server for --floor");
    }
    Database database =
        new Database(Objects.requireNonNull(firstPd), channelOptions, "127.0.0.1:" + echoPort);
    add("floor", database, List.of(echo.pid()));
  }

  private void connect(String name, String pd, List<Long> storePids) {
    firstPd = Objects.requireNonNullElse(firstPd, pd);
    add(name, new Database(pd, channelOptions, null), storePids);
  }

  private void add(String name, Database database, List<Long> storePids) {
    Sessions sessions = new Sessions(database, threads, rows, seed);
    clusters.add(new ClusterUnderTest(name, database, sessions, storePids));
  }

  private void compare(SysbenchWorkload workload) {
    runOnAllClusters(
        target -> target.sessions().run(workload, TimeUnit.SECONDS.toNanos(warmupSeconds), rate));
    List<List<Round>> results = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      results.add(
          runOnAllClusters(
              target -> target.measure(workload, TimeUnit.SECONDS.toNanos(durationSeconds), rate)));
    }
    for (int i = 0; i < clusters.size(); i++) {
      print(
          Comparison.row(
              workload,
              clusters.get(i).name(),
              roundsOfCluster(results, i),
              roundsOfCluster(results, 0)));
    }
  }

  private static List<Round> roundsOfCluster(List<List<Round>> results, int target) {
    return results.stream().map(round -> round.get(target)).toList();
  }

  private <T> List<T> runOnAllClusters(Function<ClusterUnderTest, T> work) {
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<CompletableFuture<T>> results =
          clusters.stream()
              .map(target ->
                  CompletableFuture.supplyAsync(() -> runOnCluster(work, target), executor))
              .toList();
      return results.stream().map(Futures::await).toList();
    }
  }

  /** Adds the cluster name to a failure, because Rutile's error messages look like TiKV's. */
  private static <T> T runOnCluster(Function<ClusterUnderTest, T> work, ClusterUnderTest target) {
    try {
      return work.apply(target);
    } catch (RutileException e) {
      throw new BenchException(e.category(), "cluster " + target.name() + ": " + e.getMessage(), e);
    }
  }

  private void print(String line) {
    PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
    out.println(line);
    out.flush();
  }
}
