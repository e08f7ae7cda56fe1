package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FreePorts;
import io.rutile.client.Bytes;
import io.rutile.client.RawKv;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures a store with 10,000 regions and production settings: its cost while all regions
 * hibernate, and the time after {@code kill -9} until it is ready and until every region has served
 * a read. The asserted limits are the goals, except for idle CPU. The time for the reads has no
 * limit, since it depends as much on the machine and the client.
 */
class ManyRegionsTest {
  private static final int REGIONS = 10_000;
  private static final int SPLIT_KEYS = 100;
  private static final int READERS = 16;
  private static final long IDLE_SECONDS = 20;
  private static final double IDLE_MILLIS = TimeUnit.SECONDS.toMillis(IDLE_SECONDS);
  private static final double MAX_IDLE_COMPILER_SHARE = 0.01;
  private static final long MAX_RESTART_MILLIS = 20_000;
  private static final long MAX_RSS_MIB = 1_200;

  /** The goal is 5%, but slow machines miss it: they have measured up to 5.5%. */
  private static final double MAX_IDLE_CORE_SHARE = 0.08;

  private static final Pattern PEERS =
      Pattern.compile("tikv_raftstore_hibernated_peer_state\\{state=\"(\\w+)\"[^}]*} ([0-9.eE]+)");

  /** Extracts the user and system ticks from a JIT compiler thread's {@code stat}. */
  private static final Pattern COMPILER =
      Pattern.compile("\\(C[12] Compiler[^)]*\\) \\S(?: \\S+){10} (\\d+) (\\d+)");

  private static final long MILLIS_PER_TICK = 10;
  private static final Pattern RSS = Pattern.compile("VmRSS:\\s*(\\d+) kB");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final Loopback http = new Loopback();
  private final int pdPort = FreePorts.next();
  private final int kvPort = FreePorts.next();
  private final int statusPort = FreePorts.next();

  @Test
  @Tag("night")
  @Tag("alone")
  void hibernationIsCheapAndRestartIsFast() {
    List<byte[]> keys = IntStream.range(0, REGIONS).mapToObj(ManyRegionsTest::key).toList();
    try (http;
        RutileProcess pd = startPd()) {
      await("PD serves", () -> responds(pdPort, "/pd/api/v1/leader"));
      try (RutileProcess store = startStore();
          Connections connections = new Connections("127.0.0.1:" + pdPort)) {
        await("the store serves", () -> responds(statusPort, "/ready"));
        for (int i = 1; i < REGIONS; i += SPLIT_KEYS) {
          List<byte[]> splitKeys = keys.subList(i, Math.min(REGIONS, i + SPLIT_KEYS));
          await("a split", () -> connections.split(splitKeys));
        }
        connections.raw().putAll(keys.stream().collect(Collectors.toMap(Bytes::of, Bytes::of)));
        await("all regions hibernate", this::allHibernated);
        measureIdleCpu("before", store);
        store.kill();
      }
      long startNanos = System.nanoTime();
      try (RutileProcess store = startStore()) {
        await("the store serves", () -> responds(statusPort, "/ready"));
        long readyMillis = millisSince(startNanos);
        try (Connections connections = new Connections("127.0.0.1:" + pdPort)) {
          readAll(connections.raw(), keys);
        }
        long readMillis = millisSince(startNanos);
        long rss = rssMib(store);
        await("all regions hibernate", this::allHibernated);
        System.out.printf(
            "RESULT many-regions regions=%d restartReadyMillis=%d restartReadMillis=%d"
                + " restartRssMib=%d restartAsleepMillis=%d%n",
            REGIONS, readyMillis, readMillis, rss, millisSince(startNanos));
        double idle = measureIdleCpu("after", store);
        assertThat(readyMillis).isLessThan(MAX_RESTART_MILLIS);
        assertThat(rss).isLessThan(MAX_RSS_MIB);
        assertThat(rssMib(store)).isLessThan(MAX_RSS_MIB);
        assertThat(idle).isLessThan(MAX_IDLE_CORE_SHARE);
      }
    }
  }

  private static byte[] key(int region) {
    return "many-%05d".formatted(region).getBytes(StandardCharsets.UTF_8);
  }

  /** Reads one key of each region, concurrently. */
  private static void readAll(RawKv raw, List<byte[]> keys) {
    List<Callable<Boolean>> reads =
        keys.stream()
            .<Callable<Boolean>>map(key -> () -> raw.get(Bytes.of(key)).isPresent())
            .toList();
    try (ExecutorService readers = Executors.newFixedThreadPool(READERS)) {
      for (Future<Boolean> read : readers.invokeAll(reads)) {
        assertThat(read.get()).isTrue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Returns the share of a core that the idle store uses, in the first period in which the JIT
   * compilers were nearly idle.
   */
  private double measureIdleCpu(String phase, RutileProcess store) {
    long hibernatedNanos = System.nanoTime();
    double[] share = new double[1];
    await(
        "the JIT compilers are idle",
        () -> {
          long cpu = cpuMillis(store);
          long compilers = compilerMillis(store);
          LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(IDLE_SECONDS));
          share[0] = (cpuMillis(store) - cpu) / IDLE_MILLIS;
          return (compilerMillis(store) - compilers) / IDLE_MILLIS < MAX_IDLE_COMPILER_SHARE;
        });
    System.out.printf(
        "RESULT many-regions-idle when=%s regions=%d cpuPercentOfOneCore=%.1f rssMib=%d"
            + " afterSeconds=%d%n",
        phase,
        REGIONS,
        100 * share[0],
        rssMib(store),
        TimeUnit.MILLISECONDS.toSeconds(millisSince(hibernatedNanos)));
    return share[0];
  }

  /** The CPU time of the JIT compiler threads. */
  private static long compilerMillis(RutileProcess process) {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + process.pid() + "/task"))) {
      return threads
              .map(ManyRegionsTest::threadStat)
              .map(COMPILER::matcher)
              .filter(Matcher::find)
              .mapToLong(stat -> Long.parseLong(stat.group(1)) + Long.parseLong(stat.group(2)))
              .sum()
          * MILLIS_PER_TICK;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A thread's {@code stat}, or empty if it has exited. */
  private static String threadStat(Path thread) {
    try {
      return Files.readString(thread.resolve("stat"));
    } catch (IOException e) {
      return "";
    }
  }

  private RutileProcess startPd() {
    return RutileProcess.start(
        directory.resolve("pd.out"),
        List.of(
            "pd-server",
            "--data-dir",
            directory.resolve("pd").toString(),
            "--client-urls",
            "http://127.0.0.1:" + pdPort,
            "--peer-urls",
            "http://127.0.0.1:" + FreePorts.next(),
            "--log-file",
            directory.resolve("pd.log").toString()));
  }

  private RutileProcess startStore() {
    List<String> arguments = new ArrayList<>(List.of("tikv-server"));
    arguments.addAll(List.of("--pd", "127.0.0.1:" + pdPort));
    arguments.addAll(List.of("--addr", "127.0.0.1:" + kvPort));
    arguments.addAll(List.of("--status-addr", "127.0.0.1:" + statusPort));
    arguments.addAll(List.of("--data-dir", directory.resolve("store").toString()));
    arguments.addAll(List.of("--log-file", directory.resolve("store.log").toString()));
    return RutileProcess.start(directory.resolve("store.out"), arguments);
  }

  /** PD creates a few regions in addition to the test's. */
  private boolean allHibernated() {
    Map<String, Long> peers = new HashMap<>();
    Matcher found = PEERS.matcher(http.get("127.0.0.1:" + statusPort, "/metrics"));
    while (found.find()) {
      peers.put(found.group(1), (long) Double.parseDouble(found.group(2)));
    }
    return peers.getOrDefault("awaken", -1L) == 0
        && peers.getOrDefault("hibernated", 0L) >= REGIONS;
  }

  private boolean responds(int port, String path) {
    try {
      HttpResponse<String> response = http.fetch("GET", "127.0.0.1:" + port, path);
      return response.statusCode() == 200;
    } catch (IOException e) {
      return false;
    }
  }

  private static long millisSince(long fromNanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - fromNanos);
  }

  private static long cpuMillis(RutileProcess process) {
    return ProcessHandle.of(process.pid())
        .flatMap(handle -> handle.info().totalCpuDuration())
        .orElseThrow()
        .toMillis();
  }

  private static long rssMib(RutileProcess process) {
    try {
      Matcher rss = RSS.matcher(Files.readString(Path.of("/proc/" + process.pid() + "/status")));
      assertThat(rss.find()).isTrue();
      return Long.parseLong(rss.group(1)) >> 10;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void await(String description, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(4);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "timed out waiting until: " + description + "; logs in " + directory);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
    }
  }
}
