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
 * A Placement Driver and some stores in this process, on free ports of 127.0.0.1. They are the
 * servers that production runs, with small caches; clients connect as to any cluster of TiKV.
 *
 * <pre>{@code
 * try (RutileCluster cluster = RutileCluster.start(1);
 *     TiSession session =
 *         TiSession.create(TiConfiguration.createRawDefault(cluster.pdEndpoint()))) {
 *   ...
 * }
 * }</pre>
 *
 * <p>Data lies in a temporary directory, which {@link #close} removes. Close the cluster before the
 * JVM starts to shut down: an open one makes the process skip the exit handlers of native
 * libraries, since RocksDB's could hang. Safe for any thread.
 */
public final class RutileCluster implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RutileCluster.class);

  private final Path directory;
  private final Map<String, String> settings;
  private final List<StoreNode> stores = new ArrayList<>();
  private final PdServer pd;

  /** Stores so far, those that stopped included. */
  private int started;

  private RutileCluster(Map<String, String> settings) {
    this.settings = settings;
    this.directory = TempDirectory.create("rutile-embedded-");
    this.pd =
        PdServer.start(PdServerConfig.single("pd", directory.resolve("pd"), LocalStore.HOST, 0));
  }

  /** Starts a cluster and returns once it serves. */
  public static RutileCluster start(int stores) {
    return start(stores, Map.of());
  }

  /**
   * Starts a cluster whose stores have settings of their own.
   *
   * @param settings keys of TiKV's configuration file with their values, for example {@code
   *     storage.api-version} and {@code 2}
   * @throws IllegalArgumentException when there is no store
   */
  public static RutileCluster start(int stores, Map<String, String> settings) {
    if (stores < 1) {
      throw new IllegalArgumentException("a cluster needs at least one store, got " + stores);
    }
    LocalStore.leaveExitToHost();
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

  /** Where clients find the cluster: PD's host and port. */
  public String pdEndpoint() {
    return LocalStore.HOST + ":" + pd.clientPort();
  }

  /** Host and port of each store that runs. */
  public synchronized List<String> storeAddresses() {
    return stores.stream().map(StoreNode::address).toList();
  }

  /** Adds a store and returns its address. */
  public synchronized String addStore() {
    StoreNode store =
        new LocalStore(directory.resolve("tikv-" + ++started))
            .pd(pdEndpoint())
            .setAll(settings)
            .startEmbedded(logged());
    stores.add(store);
    return store.address();
  }

  /**
   * Stops a store as SIGTERM would. The cluster goes on as long as a majority of replicas is left.
   *
   * @throws IllegalArgumentException when no store that runs has this address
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

  /** A process that serves only this would end; the test's own must not. */
  private static Fatal logged() {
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
