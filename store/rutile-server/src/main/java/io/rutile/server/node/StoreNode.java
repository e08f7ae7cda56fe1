package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.release.Build;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.base.thread.Fatal;
import io.rutile.client.pd.PdClient;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.metrics.DiskMetrics;
import io.rutile.server.metrics.StoreReadings;
import io.rutile.store.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * A running store.
 *
 * <p>Startup opens the {@linkplain StorePorts ports}, connects to PD while the engine and the Raft
 * log recover, {@linkplain ClusterMembership joins the cluster}, builds the {@linkplain StoreLayers
 * layers}, and starts serving. Shutdown is the reverse: it transfers leaders to other stores,
 * rejects new calls, waits briefly for the calls in flight, and then closes the layers. So every
 * acknowledged write is durable, and no thread is left running.
 *
 * <p>{@link #start} and {@link #close} are called by one thread.
 */
public final class StoreNode implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StoreNode.class);

  /** The TiKV release whose protocol and behaviour this store follows. */
  public static final String TIKV_VERSION = ReleaseVersion.CURRENT.toString();

  /** How long each attempt to reach PD lasts before a warning is logged. */
  private static final Duration PD_ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

  private final NodeContext context;
  private final StorePorts ports;
  private final Store store;

  private StoreNode(NodeContext context) throws IOException {
    this.context = context;
    LiveConfig live = context.live();
    TikvConfig config = context.config();
    Clock clock = context.clock();
    MetricRegistry metrics = context.metrics();
    logStart(live);
    Path directory = StoreDirectories.prepare(config);
    StoreNetwork network = StoreNetwork.open(context);
    PdMetadataWiring pdMetadata = new PdMetadataWiring(directory, clock);
    StorePorts openedPorts = new StorePorts(context, network, pdMetadata);
    this.ports = openedPorts;

    StartupTask.Step<StoreData> recover =
        owner ->
            openedPorts.reportJoined(
                StoreData.open(directory, live, metrics, clock, pdMetadata.clusterClock(), owner));
    StartupTask<StoreData> recovery = context.register(new StartupTask<>("open-data", recover));
    List<String> endpoints = config.pd().endpoints();
    PdClient pd =
        context.register(
            PdConnector.connect(
                network.channels(), endpoints, clock, PD_ATTEMPT_TIMEOUT, LOG::warn));
    StoreData data = recovery.await();
    StoreDirectories.linkEngineLog(config);
    var membership = new ClusterMembership(context, network, ports, pd, pdMetadata, data);
    StoreReadings.register(
        metrics, live, new DiskMetrics(data.engine(), data.log(), data.space()), context.memory());

    var layers =
        StoreLayers.open(context, network, data, membership, new LinkFailures(ports::store));
    this.store = layers.store();
    ports.serve(layers, data);
    // Leaders are transferred first, while the store still serves, so that regions stay available.
    context.onStop(this::transferLeaders);
    context.onStop(ports::reportStopping);
    LOG.atInfo()
        .addKeyValue("cluster_id", pd.clusterId())
        .addKeyValue("status_addr", ports.statusAddress())
        .addKeyValue("data_dir", directory.toAbsolutePath())
        .addKeyValue("pd", endpoints)
        .addKeyValue("store_id", store.storeId())
        .addKeyValue("address", ports.address())
        .log("store is ready to serve");
  }

  /**
   * Starts a store and waits until it serves.
   *
   * @param live the configuration, whose online changes the store applies
   * @param fatal ends the process when an owner thread of the store dies
   * @throws RutileException if a port is taken, PD refuses this store, or the data is unusable;
   *     nothing is left running then
   */
  public static StoreNode start(LiveConfig live, Fatal fatal) {
    NodeContext context = NodeContext.of(live, fatal);
    try {
      return new StoreNode(context);
    } catch (IOException e) {
      context.close();
      throw StoreStartException.unusable(context.config().storage().dataDir(), e);
    } catch (CorruptionException e) {
      context.close();
      throw StoreStartException.corrupt(context.config().storage().dataDir(), e);
    } catch (RuntimeException e) {
      context.close();
      throw e;
    }
  }

  private void transferLeaders() throws Exception {
    Duration timeout = config().current().server().gracefulShutdownTimeout();
    // Most of the timeout is left for retries and for followers that lag.
    Duration spread = timeout.dividedBy(5);
    try {
      store
          .transferAllLeaders(spread)
          .toCompletableFuture()
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      LOG.atWarn()
          .addKeyValue("store_id", storeId())
          .log(
              "timed out transferring leaders before shutdown, the remaining regions will hold"
                  + " elections");
    }
  }

  /** The advertised {@code host:port}. */
  public String address() {
    return ports.address();
  }

  /** The advertised {@code host:port} of the status port; empty if there is none. */
  public String statusAddress() {
    return ports.statusAddress();
  }

  /** Completes when a repair of corrupt data can only finish by restarting this store. */
  public CompletionStage<Void> restartNeeded() {
    return store.quarantine().reopenNeeded();
  }

  /** Describes any corruption that a restart would not repair but a {@link StoreRebuild} would. */
  Optional<String> corruptMetadata() {
    return store.quarantine().corruptMetadata();
  }

  public LiveConfig config() {
    return context.live();
  }

  public long storeId() {
    return store.storeId();
  }

  /** Stops all components in reverse order, even if some of them fail. */
  @Override
  public void close() {
    if (context.components().isEmpty()) {
      return;
    }
    LOG.atInfo().addKeyValue("store_id", storeId()).log("stopping store");
    context.close();
    LOG.atInfo().addKeyValue("store_id", storeId()).log("store stopped");
  }

  /** Logs the version, the machine resources and the non-default settings. */
  private static void logStart(LiveConfig live) {
    Machine machine = Machine.current();
    LOG.atInfo()
        .addKeyValue("version", Build.VERSION)
        .addKeyValue("compatible_tikv", TIKV_VERSION)
        .addKeyValue("java", Runtime.version())
        .addKeyValue("pid", ProcessHandle.current().pid())
        .addKeyValue("cores", machine.cores())
        .addKeyValue("memory_bytes", machine.memoryBytes())
        .addKeyValue("heap_bytes", machine.heapBytes())
        .log("starting Rutile store");
    LoggingEventBuilder settings = LOG.atInfo();
    for (Map.Entry<String, @Nullable Object> setting : live.nonDefaultValues().entrySet()) {
      settings = settings.addKeyValue(setting.getKey(), setting.getValue());
    }
    settings.log("non-default settings");
  }
}
