package io.rutile.embedded;

import io.rutile.base.file.Directories;
import io.rutile.base.file.TempDirectory;
import io.rutile.base.thread.Fatal;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.server.node.LocalStore;
import io.rutile.server.node.StoreNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * PD and one or more stores in this process, on free ports of 127.0.0.1. They are the production
 * servers with small caches, so any TiKV client can connect.
 *
 * <pre>{@code
 * try (RutileCluster cluster = RutileCluster.start(1);
 *     TiSession session =
 *         TiSession.create(TiConfiguration.createRawDefault(cluster.pdEndpoint()))) {
 *   ...
 * }
 * }</pre>
 *
 * <p>Data is stored in a temporary directory, which {@link #close} removes. Close the cluster
 * before the JVM starts to shut down: an open one makes the process skip the exit handlers of
 * native libraries, since RocksDB's could hang. Thread-safe.
 */
public final class RutileCluster implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RutileCluster.class);

  private final Path directory;
  private final Map<String, String> settings;
  private final List<StoreNode> stores = new ArrayList<>();
  private final PdServer pd;

  /** The number of stores started so far, including stopped ones. */
  private int storesStarted;

  private RutileCluster(Map<String, String> settings) {
    this.settings = settings;
    this.directory = TempDirectory.create("rutile-embedded-");
    this.pd =
        PdServer.start(PdServerConfig.single("pd", directory.resolve("pd"), LocalStore.HOST, 0));
  }

  /** Starts a cluster and returns once it is ready. */
  public static RutileCluster start(int stores) {
    return start(stores, Map.of());
  }

  /**
   * Starts a cluster with custom store settings.
   *
   * @param settings keys of TiKV's configuration file and their values, such as {@code
   *     storage.api-version} and {@code 2}
   * @throws IllegalArgumentException if {@code stores} is less than 1
   */
  public static RutileCluster start(int stores, Map<String, String> settings) {
    if (stores < 1) {
      throw new IllegalArgumentException("a cluster needs at least one store, got " + stores);
    }
    LocalStore.markProcessEmbedded();
    RutileCluster cluster = new RutileCluster(Map.copyOf(settings));
    try {
      for (int i = 0; i < stores; i++) {
        cluster.addStore();
      }
      return cluster;
    } catch (RuntimeException | Error e) {
      cluster.close();
      throw e;
    }
  }

  /** Returns PD's host and port, which clients connect to. */
  public String pdEndpoint() {
    return LocalStore.HOST + ":" + pd.clientPort();
  }

  /** Returns the host and port of each running store. */
  public synchronized List<String> storeAddresses() {
    return stores.stream().map(StoreNode::address).toList();
  }

  /** Adds a store and returns its address. */
  public synchronized String addStore() {
    StoreNode store =
        new LocalStore(directory.resolve("tikv-" + ++storesStarted))
            .pd(pdEndpoint())
            .setAll(settings)
            .startEmbedded(loggingFatalHandler());
    stores.add(store);
    return store.address();
  }

  /**
   * Stops a store as SIGTERM would. The cluster keeps serving while a majority of replicas remains.
   *
   * @throws IllegalArgumentException if no running store has this address
   */
  public synchronized void stopStore(String address) {
    StoreNode store =
        stores.stream()
            .filter(node -> node.address().equals(address))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException("no store is running at " + address));
    stores.remove(store);
    store.close();
  }

  /**
   * Returns a fatal error handler that only logs. A standalone store exits on a fatal error, but
   * the test's process must not.
   */
  private static Fatal loggingFatalHandler() {
    return (reason, cause) ->
        LOG.error("fatal error in a store of the embedded cluster: {}", reason, cause);
  }

  /** Stops all servers and deletes their data. */
  @Override
  public synchronized void close() {
    stores.forEach(StoreNode::close);
    stores.clear();
    pd.close();
    Directories.delete(directory);
  }
}
