package io.rutile.verify.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.client.ClientOptions;
import io.rutile.client.pd.PdException;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.process.Loopback;
import io.rutile.verify.process.ServerJvm;
import io.rutile.verify.process.ServerProcess;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToDoubleFunction;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs {@link SteadyLoad} for {@code rutile.soak.minutes} (120 by default). In the last quarter of
 * the run, no server may use over 20% more of any resource than in the second quarter. Samples and
 * logs stay in {@code target/soak-*}.
 *
 * <p>The name does not end in "Test", so only {@code bin/test Soak} selects it.
 */
class Soak {
  private static final Duration DURATION =
      Duration.ofMinutes(Long.getLong("rutile.soak.minutes", 120));
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(5);
  private static final Duration INSPECTION_INTERVAL =
      DURATION.dividedBy(Math.clamp(DURATION.toMinutes(), 8, 40));
  private static final double MAX_GROWTH = 1.2;

  /**
   * An absolute limit, because PD truncates its log and its region file only at a few MiB each.
   * That takes hours, so its disk use differs between quarters.
   */
  private static final double MAX_PD_DISK_MIB = 16;

  private static final ServerJvm JVM =
      ServerJvm.production("256m").with("-XX:NativeMemoryTracking=summary");

  // Sizes and timers are so small that all background work cycles within minutes.
  private static final String PD_CONFIG =
      """
      gc.retention = "1m"
      schedule.split-merge-interval = "30s"
      schedule.max-merge-region-size = 1
      """;

  private static final String STORE_CONFIG =
      """
      storage.api-version = 2
      storage.enable-ttl = true
      storage.ttl-check-poll-interval = "1m"
      storage.reserve-space = "0MB"
      storage.block-cache.capacity = "8MB"
      coprocessor.region-split-size = "2MB"
      gc.auto-compaction.redundant-rows-threshold = 2000
      gc.auto-compaction.redundant-bytes-threshold = "512KB"
      raft-engine.target-file-size = "1MB"
      raft-engine.purge-threshold = "16MB"
      raftstore.capacity = "10GB"
      raftstore.pd-heartbeat-tick-interval = "10s"
      raftstore.split-region-check-tick-interval = "5s"
      raftstore.scrub-interval = "10m"
      rocksdb.max-total-wal-size = "8MB"
      rocksdb.defaultcf.write-buffer-size = "2MB"
      rocksdb.defaultcf.target-file-size-base = "1MB"
      rocksdb.defaultcf.max-bytes-for-level-base = "8MB"
      rocksdb.writecf.write-buffer-size = "1MB"
      rocksdb.writecf.target-file-size-base = "512KB"
      rocksdb.writecf.max-bytes-for-level-base = "2MB"
      rocksdb.lockcf.write-buffer-size = "1MB"
      rocksdb.raftcf.write-buffer-size = "1MB"
      """;

  private static final String DRIVER = "driver";
  private static final String OPERATIONS = "operations";
  private static final String REGIONS = "regions";

  private final SoftAssertions softly = new SoftAssertions();

  @Test
  @Timeout(value = 31, unit = TimeUnit.DAYS)
  void resourceUseDoesNotGrow() throws Exception {
    Path directory = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "soak-");
    System.out.println("soak: samples and logs are in " + directory);
    try (ClusterProcesses cluster =
        ClusterProcesses.startDirect(directory, STORE_CONFIG, PD_CONFIG, JVM)) {
      try (Connections connections = connect(cluster);
          SteadyLoad load = new SteadyLoad(connections)) {
        load.start();
        checkGrowth(collectSamples(directory, cluster, connections, load), cluster.servers());
        load.finish();
        softly
            .assertThat(load.failures())
            .as("failed operations")
            .isLessThan(load.operations() / 100);
      }
    }
    softly.assertAll();
  }

  private static Connections connect(ClusterProcesses cluster) {
    try (Loopback http = new Loopback()) {
      for (ServerProcess store : cluster.servers().stream().skip(1).toList()) {
        await()
            .atMost(Duration.ofMinutes(5))
            .ignoreExceptions()
            .until(() -> http.fetch("GET", store.httpAddress(), "/ready").statusCode() == 200);
      }
    }
    return new Connections(
        List.of(cluster.pdEndpoint()),
        ChannelOptions.DEFAULT,
        ClientOptions.DEFAULT.withKeyspace("DEFAULT"));
  }

  private static Samples collectSamples(
      Path directory, ClusterProcesses cluster, Connections connections, SteadyLoad load)
      throws IOException, InterruptedException {
    Samples samples = new Samples(directory.resolve("samples.tsv"), DURATION);
    Path details = Files.createDirectory(directory.resolve("details"));
    long inspected = 0;
    try (Loopback http = new Loopback()) {
      while (samples.elapsed().compareTo(DURATION) < 0) {
        assertThat(cluster.servers()).as("logs in %s", directory).allMatch(ServerProcess::isAlive);
        load.check();
        long due = samples.elapsed().dividedBy(INSPECTION_INTERVAL);
        samples.add(DRIVER, OPERATIONS, (double) load.operations());
        samples.add(DRIVER, ServerProbe.CPU, ServerProbe.cpuMillis(ProcessHandle.current()));
        try {
          samples.add("pd", REGIONS, connections.regions().size());
          for (ServerProcess server : cluster.servers()) {
            ServerProbe probe = new ServerProbe(server, http, samples);
            probe.sample();
            if (due > inspected) {
              probe.inspect(details);
            }
          }
          inspected = due;
        } catch (IOException | UncheckedIOException | PdException e) {
          System.out.println("soak: missed a sample: " + e);
        }
        Thread.sleep(SAMPLE_INTERVAL);
      }
    }
    return samples;
  }

  private void checkGrowth(Samples samples, List<ServerProcess> servers) {
    IntToDoubleFunction rate = quarter -> samples.rate(DRIVER, OPERATIONS, quarter);
    softly
        .assertThat(report("operations per second", rate))
        .as("change in throughput")
        .isBetween(0.95, 1.05);
    // The driver's work is constant, so a change here comes from the machine.
    var _ =
        report(
            "driver CPU ms per operation",
            quarter ->
                samples.rate(DRIVER, ServerProbe.CPU, quarter) / rate.applyAsDouble(quarter));
    checkGrowthLimit(REGIONS, quarter -> samples.mean("pd", REGIONS, quarter));
    for (ServerProcess server : servers) {
      String name = server.name;
      checkGrowthLimit(
          name + " CPU ms per operation",
          quarter -> samples.rate(name, ServerProbe.CPU, quarter) / rate.applyAsDouble(quarter));
      for (String gauge : ServerProbe.GAUGES) {
        checkGrowthLimit(name + " " + gauge, quarter -> samples.mean(name, gauge, quarter));
      }
    }
    List<String> stores = servers.stream().skip(1).map(server -> server.name).toList();
    for (String store : stores) {
      checkGrowthLimit(
          store + " " + ServerProbe.DISK,
          quarter -> samples.mean(store, ServerProbe.DISK, quarter));
    }
    IntToDoubleFunction pdDisk = quarter -> samples.mean("pd", ServerProbe.DISK, quarter);
    var _ = report("pd " + ServerProbe.DISK, pdDisk);
    softly.assertThat(pdDisk.applyAsDouble(4)).as("PD's disk use").isLessThan(MAX_PD_DISK_MIB);
    for (String cycle : ServerProbe.CYCLES.keySet()) {
      IntToDoubleFunction perMinute =
          quarter ->
              60 * stores.stream().mapToDouble(store -> samples.rate(store, cycle, quarter)).sum();
      var _ = report(cycle + " per minute", perMinute);
      softly
          .assertThat(perMinute.applyAsDouble(4))
          .as("%s in the last quarter", cycle)
          .isPositive();
    }
  }

  private void checkGrowthLimit(String label, IntToDoubleFunction byQuarter) {
    softly
        .assertThat(report(label, byQuarter))
        .as("growth of %s", label)
        .isBetween(0.0, MAX_GROWTH);
  }

  /** Prints the last three quarters, and returns the ratio of the last to the second. */
  private static double report(String label, IntToDoubleFunction byQuarter) {
    double second = byQuarter.applyAsDouble(2);
    double last = byQuarter.applyAsDouble(4);
    System.out.printf(
        "%-32s %10.2f %10.2f %10.2f %+6.0f%%%n",
        label, second, byQuarter.applyAsDouble(3), last, 100 * (last / second - 1));
    return last / second;
  }
}
