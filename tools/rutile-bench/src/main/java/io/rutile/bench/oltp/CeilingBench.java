package io.rutile.bench.oltp;

import io.rutile.base.error.ErrorCategory;
import io.rutile.bench.error.BenchException;
import io.rutile.bench.flags.SecondsConverter;
import io.rutile.client.internal.route.Futures;
import io.rutile.rpc.channel.ChannelOptions;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile bench ceiling}: estimates how many cores a store's writes can use. */
@Command(
    name = "ceiling",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Estimates how many cores a store's writes can use. It starts three stores with a large machine's"
            + " thread counts, runs sysbench's write transactions, and reports the CPU time of the busiest"
            + " threads and locks, summed over the stores. Needs Linux.")
public final class CeilingBench implements Callable<Integer> {
  private static final int STORES = 3;
  private static final int ROWS = 100_000;

  /**
   * Long timeouts, so that waiting for a CPU does not cause a failover when there are far more
   * threads than cores.
   */
  private static final String LONG_TIMEOUTS =
      """
      [raftstore]
      disk-stall-timeout = "10s"
      store-liveness-timeout = "5s"
      """;

  @Spec @Nullable CommandSpec spec;

  @Parameters(paramLabel = "DIR", description = "The distribution to measure.")
  Path distribution = Path.of("");

  @Option(
      names = "--cores",
      description = "Number of cores that the stores assume (default: ${DEFAULT-VALUE}).")
  int cores = 32;

  @Option(names = "--regions", description = "Number of regions (default: ${DEFAULT-VALUE}).")
  int regions = 1000;

  @Option(
      names = "--threads",
      description = "Number of transactions in flight (default: ${DEFAULT-VALUE}).")
  int threads = 512;

  @Option(
      names = "--warmup",
      converter = SecondsConverter.class,
      description = "Warm-up time in seconds (default: ${DEFAULT-VALUE}).")
  int warmupSeconds = 360;

  @Option(
      names = "--duration",
      converter = SecondsConverter.class,
      description = "Duration of the measurement in seconds (default: ${DEFAULT-VALUE}).")
  int durationSeconds = 30;

  @Option(
      names = "--port",
      description = "First port of the temporary cluster (default: ${DEFAULT-VALUE}).")
  int port = 31000;

  @Override
  public Integer call() throws IOException {
    require(
        Files.isExecutable(distribution.resolve("bin/rutile")),
        distribution + " has no bin/rutile");
    require(
        cores > 0 && regions > 0 && threads > 0 && durationSeconds > 0,
        "--cores, --regions, --threads and --duration must be positive");
    require(
        port > 0 && port <= (1 << 16) - LocalCluster.portsFor(STORES), "--port is out of range");

    // Size the JVM's compiler and GC threads for the real number of cores.
    String flags =
        "-XX:ActiveProcessorCount="
            + cores
            + " -XX:CICompilerCount=2 -XX:ParallelGCThreads="
            + Runtime.getRuntime().availableProcessors();
    try (Workspace scratch = new Workspace("rutile-ceiling")) {
      LocalCluster cluster =
          scratch.startCluster(
              distribution, port, STORES, new LocalCluster.StoreOptions(flags, LONG_TIMEOUTS));
      cluster.awaitStarted();
      run(cluster);
    }
    return 0;
  }

  private void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
    }
  }

  private void run(LocalCluster cluster) {
    try (Database database = new Database(cluster.pdAddress(), ChannelOptions.DEFAULT, null);
        ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      new Sessions(database, 8, ROWS, 1).createTables();
      Sessions sessions = new Sessions(database, threads, ROWS, 2);
      sessions.split(regions);
      sessions.run(SysbenchWorkload.WRITE_ONLY, TimeUnit.SECONDS.toNanos(warmupSeconds), 0);
      CompletableFuture<Long> transactions = new CompletableFuture<>();
      List<CompletableFuture<SerialWork>> stores =
          IntStream.range(0, STORES)
              .mapToObj(store ->
                  CompletableFuture.supplyAsync(
                      () -> profileStore(cluster, store, transactions), executor))
              .toList();
      transactions.completeAsync(
          () ->
              sessions.run(
                  SysbenchWorkload.WRITE_ONLY, TimeUnit.SECONDS.toNanos(durationSeconds), 0),
          executor);
      PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
      stores.stream()
          .map(Futures::await)
          .reduce(SerialWork::plus)
          .orElseThrow()
          .report(transactions.join())
          .forEach(out::println);
      out.flush();
    }
  }

  private SerialWork profileStore(LocalCluster cluster, int store, CompletableFuture<?> load) {
    long pid = cluster.storePids().get(store);
    URI profileUri =
        URI.create(
            "http://"
                + cluster.statusAddress(store)
                + "/debug/pprof/profile?format=collapsed&frequency=250&seconds="
                + durationSeconds);
    try {
      Map<String, ThreadUsage> before = ThreadUsage.of(pid);
      try (InputStream profile =
          profileUri.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
        List<String> stacks =
            new String(profile.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        Futures.await(load);
        return SerialWork.between(before, ThreadUsage.of(pid), stacks);
      }
    } catch (IOException e) {
      throw new BenchException(ErrorCategory.CALLER, "failed to profile a store: " + e);
    }
  }
}
