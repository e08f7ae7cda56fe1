package io.rutile.bench.load;

import static io.rutile.bench.load.LoadConfig.Commit.TWO_PHASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Server;
import io.rutile.bench.load.LoadConfig.Commit;
import io.rutile.bench.load.LoadConfig.Distribution;
import io.rutile.bench.load.LoadConfig.Mode;
import io.rutile.bench.load.LoadConfig.Workload;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class LoadToolTest {
  static final Progress QUIET = new Progress(false, _ -> {});
  private static final int OPERATIONS = 1_000;

  @TempDir Path directory;

  /** Ends a run after {@link #OPERATIONS} operations, however long they take. */
  private static final class FixedOperations extends Progress {
    FixedOperations() {
      super(false, _ -> {});
    }

    @Override
    void runPhases(
        Measurement measurement, int warmupSeconds, int seconds, BooleanSupplier aborted) {
      long target = measurement.operations() + OPERATIONS;
      measurement.start();
      await().until(() -> measurement.operations() >= target || aborted.getAsBoolean());
      measurement.stop();
    }
  }

  @ParameterizedTest
  @CsvSource({"RAW,GET", "RAW,PUT", "RAW,SCAN", "RAW,MIXED", "TXN,PUT", "TXN,MIXED"})
  void lanesKeepFramesInFlightAndCountEachResponse(Mode mode, Workload workload) throws Exception {
    runAgainstEcho(config(mode, workload));
  }

  @ParameterizedTest
  @EnumSource
  void transactionsCommitInEveryMode(Commit commit) throws Exception {
    runAgainstEcho(config(commit));
  }

  private static void runAgainstEcho(LoadConfig config) throws Exception {
    Server echo = new EchoServer(config.valueBytes(), config.scanLimit()).start();
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      Routes routes = new SingleServer("127.0.0.1:" + echo.getPort());
      Measurement result = new Measurement("echo");
      new LoadRun(result, config, routes, null, channels).run(0, 1, new FixedOperations());
      Map<String, Object> metrics = result.toMap();
      assertThat(result.operations()).isGreaterThanOrEqualTo(OPERATIONS);
      assertThat(metrics).containsEntry("errors", 0L).containsEntry("retries", 0L);
      assertThat((double) metrics.get("p50Millis")).isPositive();
      assertThat((double) metrics.get("p999Millis"))
          .isGreaterThanOrEqualTo((double) metrics.get("p50Millis"));
    } finally {
      echo.shutdownNow();
    }
  }

  @Test
  void aFixedRateIsNotExceeded() throws Exception {
    LoadConfig config = rateLimitedConfig();
    Server echo = new EchoServer(config.valueBytes(), config.scanLimit()).start();
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      Routes routes = new SingleServer("127.0.0.1:" + echo.getPort());
      Measurement result = new Measurement("echo");
      new LoadRun(result, config, routes, null, channels).run(1, 1, QUIET);
      // If the machine is busy during the warm-up, the run may catch up on those operations
      // afterwards, but no more.
      assertThat(result.operations()).isBetween(1L, 410 + 410L);
    } finally {
      echo.shutdownNow();
    }
  }

  @Test
  void theTimesOfConsecutiveRunsAddUp() throws Exception {
    Measurement measurement = new Measurement("cluster");
    QUIET.runPhases(measurement, 0, 1, () -> false);
    QUIET.runPhases(measurement, 0, 1, () -> false);
    assertThat(measurement.seconds()).isGreaterThan(1.9);
  }

  @Test
  void onlySlowOperationsAreListedByInterval() {
    Measurement cluster = new Measurement("cluster");
    long before = System.currentTimeMillis();
    cluster.start();
    cluster.recordSuccess(9_000_000);
    cluster.recordSuccess(11_000_000);
    cluster.stop();

    Report report = new Report(config(Mode.RAW, Workload.GET), List.of(cluster));
    JsonNode slow =
        JsonMapper.shared().readTree(report.toJson()).at("/results/cluster/slowIntervals");
    assertThat(slow.properties())
        .singleElement()
        .satisfies(interval -> {
          assertThat(Long.parseLong(interval.getKey()))
              .isBetween(before - 100, System.currentTimeMillis());
          assertThat(interval.getValue().asLong()).isOne();
        });
  }

  @Test
  void aSecondClusterIsComparedByRateLatencyAndCpuTime() {
    double[] cpuSeconds = {0, 0};
    Measurement cluster = measured(new Measurement("cluster", () -> cpuSeconds[0]++));
    Measurement other = measured(new Measurement("beside", () -> cpuSeconds[1] += 2));
    Report report = new Report(config(Mode.RAW, Workload.GET), List.of(cluster, other));
    JsonNode json = JsonMapper.shared().readTree(report.toJson());
    assertThat(json.at("/beside/server time").asDouble()).isEqualTo(0.5);
    assertThat(json.at("/beside/p99").asDouble()).isEqualTo(1);
    assertThat(report.toText()).contains("cluster / beside:").contains("server time 0.50");
  }

  @ParameterizedTest
  @CsvSource({"GET", "PUT", "SCAN", "MIXED"})
  void engineBaselineRunsEveryWorkload(Workload workload) throws Exception {
    LoadConfig config = config(Mode.RAW, workload);
    try (EngineBaseline engine = new EngineBaseline(config, directory.resolve("db"))) {
      engine.run(0, 1, new FixedOperations());
      long first = engine.measurement().operations();
      engine.run(0, 1, new FixedOperations());
      assertThat(first).isGreaterThanOrEqualTo(OPERATIONS);
      assertThat(engine.measurement().operations()).isGreaterThanOrEqualTo(first + OPERATIONS);
      assertThat(engine.measurement().toMap()).containsEntry("errors", 0L);
    }
  }

  @Test
  void echoServerRunsInASeparateProcess() {
    LoadConfig config = config(Mode.RAW, Workload.GET);
    try (EchoProcess process = EchoProcess.start(config)) {
      assertThat(process.address()).matches("127\\.0\\.0\\.1:\\d+");
    }
  }

  @Test
  void zipfPrefersFewKeysAndUniformDoesNot() {
    LoadConfig uniform = config(Mode.RAW, Workload.GET);
    assertThat(hottestShare(uniform)).isLessThan(0.01);
    assertThat(hottestShare(config(Distribution.ZIPF))).isBetween(0.08, 0.20);
  }

  @Test
  void keysAscendWithTheirNumber() {
    Set<String> texts = new TreeSet<>();
    for (long index : new long[] {0, 9, 10, 99, 100, 4_294_967_295L}) {
      texts.add(new String(KeyChooser.key(index), StandardCharsets.US_ASCII));
    }
    assertThat(texts)
        .containsExactly(
            "bench/000000000000",
            "bench/000000000009",
            "bench/000000000010",
            "bench/000000000099",
            "bench/000000000100",
            "bench/004294967295");
  }

  @Test
  void reportShowsRatiosToBothBaselines() {
    LoadConfig config = config(Mode.RAW, Workload.GET);
    Report report =
        new Report(
            config, List.of(measured("cluster"), measured("gRPC echo"), measured("engine alone")));
    JsonNode json = JsonMapper.shared().readTree(report.toJson());
    assertThat(json.at("/results/cluster/operations").asLong()).isEqualTo(1);
    assertThat(json.at("/ratios/gRPC echo").isNumber()).isTrue();
    assertThat(json.at("/config/workload").asString()).isEqualTo("get");
    assertThat(report.toText()).contains("cluster / gRPC echo").contains("p99.9 ms");
  }

  @Test
  void optionsOutOfBoundsAreUsageErrors() {
    CommandLine command =
        new CommandLine(new BenchCommand()).setCaseInsensitiveEnumValuesAllowed(true);
    assertThat(command.execute("raw", "get", "--threads", "0")).isEqualTo(2);
    assertThat(command.execute("raw", "dance")).isEqualTo(2);
  }

  @Test
  void aMixedLoadReportsReadsAndWritesSeparately() {
    Measurement cluster = new Measurement("cluster");
    cluster.start();
    cluster.recordSuccess(Operation.PUT, 2_000_000);
    assertThat(cluster.toRow()).hasLineCount(1);
    cluster.recordSuccess(Operation.GET, 100_000);
    cluster.stop();

    assertThat(cluster.toRow())
        .hasLineCount(3)
        .containsSubsequence("  get", "0.100", "  put", "2.00");
    assertThat(cluster.toMap()).containsEntry("operations", 2L).containsKeys("get", "put");
  }

  private static Measurement measured(String name) {
    return measured(new Measurement(name));
  }

  private static Measurement measured(Measurement measurement) {
    measurement.start();
    measurement.recordSuccess(1_000_000);
    measurement.stop();
    return measurement;
  }

  private static double hottestShare(LoadConfig config) {
    KeyChooser chooser = new KeyChooser(config, KeyChooser.Zipf.of(config.keys()), 0);
    int[] hits = new int[(int) config.keys()];
    int draws = 100_000;
    for (int i = 0; i < draws; i++) {
      hits[(int) chooser.nextIndex()]++;
    }
    return Arrays.stream(hits).max().orElseThrow() / (double) draws;
  }

  private static LoadConfig config(Mode mode, Workload workload) {
    return new LoadConfig(
        mode,
        workload,
        4,
        2,
        8,
        100,
        1000,
        Distribution.UNIFORM,
        50,
        10,
        1,
        TWO_PHASE,
        0,
        0,
        1,
        1,
        1);
  }

  static LoadConfig config(Commit commit) {
    return new LoadConfig(
        Mode.TXN,
        Workload.PUT,
        4,
        2,
        8,
        100,
        1000,
        Distribution.UNIFORM,
        50,
        10,
        3,
        commit,
        0,
        0,
        1,
        1,
        1);
  }

  /** Returns a config for 400 operations per second, with one in flight per lane. */
  private static LoadConfig rateLimitedConfig() {
    return new LoadConfig(
        Mode.RAW,
        Workload.GET,
        4,
        2,
        1,
        100,
        1000,
        Distribution.UNIFORM,
        50,
        10,
        1,
        TWO_PHASE,
        400,
        0,
        1,
        1,
        1);
  }

  private static LoadConfig config(Distribution distribution) {
    return new LoadConfig(
        Mode.RAW,
        Workload.GET,
        4,
        2,
        8,
        100,
        1000,
        distribution,
        50,
        10,
        1,
        TWO_PHASE,
        0,
        0,
        1,
        1,
        1);
  }
}
