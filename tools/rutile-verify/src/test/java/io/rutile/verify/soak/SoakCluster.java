package io.rutile.verify.soak;

import io.rutile.base.testing.FreePorts;
import io.rutile.verify.process.RutileProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * PD and three stores, with sizes and timers so small that all background work cycles within
 * minutes. Elections keep their production timeouts, and there are no proxies, since nothing is
 * meant to fail. Owned by: the test thread.
 */
final class SoakCluster implements AutoCloseable {
  /** Resident from the start, so that the rest of a server's anonymous memory is native. */
  static final long HEAP_BYTES = 256L << 20;

  /** C2 would keep making the servers faster for hours, which could hide a drift. */
  private static final Map<String, String> ENVIRONMENT =
      Map.of(
          "RUTILE_HEAP",
          Long.toString(HEAP_BYTES),
          "RUTILE_JAVA_OPTS",
          "-Xms"
              + HEAP_BYTES
              + " -XX:+AlwaysPreTouch -XX:TieredStopAtLevel=1 -XX:NativeMemoryTracking=summary");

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

  record Server(String name, RutileProcess process, Path data, String statusAddress) {}

  private final Path directory;
  private final List<Server> servers = new ArrayList<>();
  private final String pdEndpoint = freeAddress();

  SoakCluster(Path directory) {
    this.directory = directory;
  }

  /** Does not wait until the servers are ready. */
  void start() throws IOException {
    launch(
        "pd",
        PD_CONFIG,
        pdEndpoint,
        List.of(
            "pd-server",
            "--client-urls",
            "http://" + pdEndpoint,
            "--peer-urls",
            "http://" + freeAddress()));
    for (int i = 0; i < 3; i++) {
      String status = freeAddress();
      launch(
          "store-" + i,
          STORE_CONFIG,
          status,
          List.of(
              "tikv-server", "--pd", pdEndpoint, "--addr", freeAddress(), "--status-addr", status));
    }
  }

  private static String freeAddress() {
    return "127.0.0.1:" + FreePorts.next();
  }

  private void launch(String name, String config, String statusAddress, List<String> command)
      throws IOException {
    Path data = directory.resolve(name);
    List<String> arguments = new ArrayList<>(command);
    arguments.add("--config=" + Files.writeString(directory.resolve(name + ".toml"), config));
    arguments.add("--data-dir=" + data);
    servers.add(
        new Server(
            name,
            RutileProcess.start(directory.resolve(name + ".log"), arguments, ENVIRONMENT),
            data,
            statusAddress));
  }

  String pdEndpoint() {
    return pdEndpoint;
  }

  List<Server> servers() {
    return servers;
  }

  void checkAlive() {
    for (Server server : servers) {
      if (!server.process().alive()) {
        throw new AssertionError(server.name() + " has exited; see its log in " + directory);
      }
    }
  }

  @Override
  public void close() {
    servers.forEach(server -> server.process().close());
  }
}
