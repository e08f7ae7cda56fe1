package io.rutile.bench.oltp;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.ErrorCategory;
import io.rutile.bench.error.BenchException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** A PD and its stores, started from a distribution as child processes on loopback. */
final class LocalCluster implements AutoCloseable {
  private static final long START_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(3);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final String STORE_CONFIG =
      """
      [storage]
      reserve-space = "0MB"
      [storage.block-cache]
      capacity = "1GB"
      """;

  /** JVM flags and TOML configuration that are added to the stores' defaults. */
  record StoreOptions(String jvmFlags, String toml) {
    static final StoreOptions NONE = new StoreOptions("", "");
  }

  private final Path launcher;
  private final Path directory;
  private final int firstPort;
  private final int stores;
  private final StoreOptions storeOptions;

  /** The PD process, followed by the store processes. Also read by the shutdown hook. */
  private final List<Process> processes = new CopyOnWriteArrayList<>();

  LocalCluster(
      Path distribution, Path directory, int firstPort, int stores, StoreOptions storeOptions) {
    this.storeOptions = storeOptions;
    this.launcher = distribution.resolve("bin").resolve("rutile");
    this.directory = directory;
    this.firstPort = firstPort;
    this.stores = stores;
  }

  static int portsFor(int stores) {
    return 2 * (1 + stores);
  }

  /** Starts the processes without waiting for them. */
  void start() throws IOException {
    for (int offset = 0; offset < portsFor(stores); offset++) {
      if (isListening(offset)) {
        throw new BenchException(
            ErrorCategory.CALLER, address(offset) + " is in use; choose another --port");
      }
    }
    Files.createDirectories(directory);
    Path pdConfig = directory.resolve("pd.toml");
    Files.writeString(pdConfig, "[replication]\nmax-replicas = " + Math.min(stores, 3) + "\n");
    Path storeConfig =
        Files.writeString(directory.resolve("store.toml"), STORE_CONFIG + storeOptions.toml());
    spawn(
        "pd-server",
        "--config=" + pdConfig,
        "--client-urls=http://" + address(0),
        "--peer-urls=http://" + address(1));
    for (int store = 1; store <= stores; store++) {
      spawn(
          "tikv-server",
          "--config=" + storeConfig,
          "--pd-endpoints=" + pdAddress(),
          "--addr=" + address(2 * store),
          "--status-addr=" + address(2 * store + 1));
    }
  }

  private void spawn(String server, String... options) throws IOException {
    Path data = directory.resolve("data" + processes.size());
    List<String> command = new ArrayList<>(List.of(launcher.toString(), server));
    command.add("--data-dir=" + data);
    command.addAll(List.of(options));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    if (!processes.isEmpty()) {
      builder
          .environment()
          .merge(
              "RUTILE_JAVA_OPTS",
              storeOptions.jvmFlags(),
              (existing, added) -> added + " " + existing);
    }
    processes.add(builder.redirectOutput(log(processes.size()).toFile()).start());
  }

  void awaitStarted() throws IOException {
    Clock clock = Clock.system();
    long deadline = clock.monotonicNanos() + START_TIMEOUT_NANOS;
    for (int server = 0; server <= stores; server++) {
      while (!isListening(2 * server)) {
        long now = clock.monotonicNanos();
        if (!processes.get(server).isAlive()
            || now > deadline
            || !clock.awaitMonotonic(now + POLL_NANOS)) {
          List<String> lines = Files.readAllLines(log(server));
          throw new BenchException(
              ErrorCategory.CALLER,
              launcher + " failed to start a server: " + (lines.isEmpty() ? "" : lines.getLast()));
        }
      }
    }
  }

  private boolean isListening(int offset) {
    try (Socket _ = new Socket(InetAddress.ofLiteral("127.0.0.1"), firstPort + offset)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private Path log(int server) {
    return directory.resolve("server" + server + ".log");
  }

  private String address(int offset) {
    return "127.0.0.1:" + (firstPort + offset);
  }

  String pdAddress() {
    return address(0);
  }

  /**
   * @param store an index into {@link #storePids}
   */
  String statusAddress(int store) {
    return address(2 * store + 3);
  }

  List<Long> storePids() {
    return processes.stream().skip(1).map(Process::pid).toList();
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
