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

  private record Shape(int stores, Map<String, String> settings) {
    Shape {
      if (stores < 1) {
        throw new IllegalArgumentException("a cluster needs at least one store, got " + stores);
      }
      settings = Map.copyOf(settings);
    }
  }

  private static final int REPLICAS = 3;
  private static final Map<Shape, TestCluster> SHARED = new ConcurrentHashMap<>();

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
    Shape shape = new Shape(stores, settings);
    if (System.getProperty("os.name").startsWith("Windows")) {
      throw new TestClusterException("Rutile does not run on Windows; run the tests in WSL");
    }
    try {
      TestCluster cluster = new TestCluster(Files.createTempDirectory("rutile-test-"));
      try {
        cluster.startServers(shape, installer.install(cluster.directory.resolve("server")));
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
    return SHARED.computeIfAbsent(new Shape(stores, settings), shape -> start(stores, settings));
  }

  /** Heals the shared cluster with these stores and settings, if it has been started. */
  static void healShared(int stores, Map<String, String> settings) {
    TestCluster cluster = SHARED.get(new Shape(stores, settings));
    if (cluster != null) {
      cluster.heal();
    }
  }

  private synchronized void startServers(Shape shape, List<String> server) {
    List<String> command = new ArrayList<>(server);
    command.addAll(List.of("pd", directory.toString(), "pd"));
    ServerProcess started = new ServerProcess("PD", command);
    pd = started;
    for (int i = 1; i <= shape.stores(); i++) {
      stores.add(new TestStore("store-" + i, server, directory, shape.settings(), started));
    }
    pdEndpoint = started.awaitReport();
    stores.forEach(store -> store.join(pdEndpoint));
    stores.forEach(TestStore::awaitServing);
    if (shape.stores() >= REPLICAS) {
      started.send("await replication");
      started.awaitReport();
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
