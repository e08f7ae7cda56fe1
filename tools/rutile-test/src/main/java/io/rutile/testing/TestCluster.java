package io.rutile.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * PD and one or more stores in child processes, on free ports of 127.0.0.1. They are the production
 * servers with small caches, so any TiKV client can connect.
 *
 * <pre>{@code
 * try (TestCluster cluster = TestCluster.start(3);
 *     Rutile db = Rutile.connect(cluster.pdEndpoint())) {
 *   cluster.stores().get(0).kill();
 *   ...
 * }
 * }</pre>
 *
 * <p>The processes and their data go away on {@link #close}, or when this JVM exits or is killed.
 * Thread-safe.
 */
public final class TestCluster implements AutoCloseable {
  /** Supplies the command that starts a server, after putting its files into a directory. */
  interface Installer {
    List<String> install(Path directory) throws IOException;
  }

  private record ClusterSpec(int stores, Map<String, String> settings) {
    ClusterSpec {
      if (stores < 1) {
        throw new IllegalArgumentException("a cluster needs at least one store, got " + stores);
      }
      settings = Map.copyOf(settings);
    }
  }

  private static final int REPLICAS = 3;
  private static final Map<ClusterSpec, TestCluster> SHARED = new ConcurrentHashMap<>();

  private final Path directory;
  private final List<TestStore> stores = new ArrayList<>();
  private @Nullable ServerProcess pd;
  private String pdEndpoint = "";

  private TestCluster(Path directory) {
    this.directory = directory;
  }

  /** Starts a cluster with default settings; see {@link #start(int, Map)}. */
  public static TestCluster start(int stores) {
    return start(stores, Map.of());
  }

  /**
   * Starts a cluster and returns once it serves. With three or more stores, every region has three
   * replicas by then.
   *
   * @param settings keys of TiKV's configuration file and their values, such as {@code
   *     storage.api-version} and {@code 2}
   * @throws TestClusterException if no suitable Java is installed or a server fails to start, for
   *     example because of an invalid setting
   */
  public static TestCluster start(int stores, Map<String, String> settings) {
    return start(stores, settings, ServerBundle::unpack);
  }

  static TestCluster start(int stores, Map<String, String> settings, Installer installer) {
    ClusterSpec spec = new ClusterSpec(stores, settings);
    if (System.getProperty("os.name").startsWith("Windows")) {
      throw new TestClusterException("Rutile does not run on Windows; run the tests in WSL");
    }
    try {
      TestCluster cluster = new TestCluster(Files.createTempDirectory("rutile-test-"));
      try {
        cluster.startServers(spec, installer.install(cluster.directory.resolve("server")));
        return cluster;
      } catch (IOException | RuntimeException e) {
        cluster.destroy();
        throw e;
      }
    } catch (IOException e) {
      throw new TestClusterException("failed to unpack the server into java.io.tmpdir: " + e, e);
    }
  }

  /** Returns the shared cluster with one store; see {@link #shared(int, Map)}. */
  public static TestCluster shared() {
    return shared(1, Map.of());
  }

  /**
   * Returns this JVM's cluster with these stores and settings, starting it on first use. It is the
   * one that {@link RutileTest} injects, and runs until the JVM exits. Use this where nothing can
   * be injected, such as in Spring's {@code @DynamicPropertySource}.
   */
  public static TestCluster shared(int stores, Map<String, String> settings) {
    return SHARED.computeIfAbsent(
        new ClusterSpec(stores, settings), spec -> start(stores, settings));
  }

  /**
   * Restores the killed and paused stores of the shared cluster with these stores and settings, if
   * it has been started.
   */
  static void healShared(int stores, Map<String, String> settings) {
    TestCluster cluster = SHARED.get(new ClusterSpec(stores, settings));
    if (cluster != null) {
      cluster.heal();
    }
  }

  private synchronized void startServers(ClusterSpec spec, List<String> serverCommand) {
    List<String> command = new ArrayList<>(serverCommand);
    command.addAll(List.of("pd", directory.toString(), "pd"));
    ServerProcess pdProcess = new ServerProcess("PD", command);
    pd = pdProcess;
    for (int i = 1; i <= spec.stores(); i++) {
      stores.add(new TestStore("store-" + i, serverCommand, directory, spec.settings(), pdProcess));
    }
    pdEndpoint = pdProcess.awaitReport();
    stores.forEach(store -> store.join(pdEndpoint));
    stores.forEach(TestStore::awaitServing);
    if (spec.stores() >= REPLICAS) {
      pdProcess.send("await replication");
      pdProcess.awaitReport();
    }
  }

  /** Returns PD's host and port, which clients connect to. */
  public synchronized String pdEndpoint() {
    return pdEndpoint;
  }

  /** Returns all stores, including those that are killed or paused. */
  public synchronized List<TestStore> stores() {
    return List.copyOf(stores);
  }

  /** Resumes all paused stores and restarts all dead ones. */
  public void heal() {
    stores().forEach(TestStore::heal);
  }

  /**
   * Kills the servers and deletes their data. If this is a shared cluster, its next user gets a new
   * one.
   */
  @Override
  public void close() {
    SHARED.values().remove(this);
    destroy();
  }

  private synchronized void destroy() {
    stores.forEach(TestStore::close);
    if (pd != null) {
      pd.kill();
    }
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("failed to delete " + directory, e);
    }
  }

  @Override
  public String toString() {
    return "cluster at " + pdEndpoint();
  }
}
