package io.rutile.server.service;

import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.rutile.backup.export.BackupEndpoint;
import io.rutile.backup.log.LogBackup;
import io.rutile.backup.log.UnloggedWrites;
import io.rutile.backup.service.BackupMetrics;
import io.rutile.backup.service.BackupService;
import io.rutile.backup.service.LogBackupService;
import io.rutile.backup.service.VolumeSnapshots;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.log.Logging;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.cdc.service.ChangeDataService;
import io.rutile.coprocessor.request.Coprocessor;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.importer.Importer;
import io.rutile.importer.service.ImportSstService;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.diagnostics.DiagnosticsService;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.rpc.server.RequestReservation;
import io.rutile.rpc.server.StreamLimit;
import io.rutile.server.status.OnlineConfig;
import io.rutile.store.Store;
import io.rutile.txn.request.InlineLoop;
import io.rutile.txn.storage.TxnStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a store's gRPC services.
 *
 * <p>Owns the threads for the services' blocking work. Close it after the server that hosts the
 * services, which may still be writing responses until then.
 */
public final class StoreServices implements AutoCloseable {

  private static final Duration HEALTH_FEEDBACK_INTERVAL = Duration.ofSeconds(1);

  private final ExecutorService blocking;

  /** Platform threads, since manual compactions can pin all of the virtual threads' carriers. */
  private final ExecutorService regionScanPool =
      Executors.newFixedThreadPool(
          2, Thread.ofPlatform().name("check-leader-", 0).daemon().factory());

  private final List<BindableService> services;
  private final RpcMetrics metrics;
  private final OpenStreams streams = new OpenStreams();

  /**
   * The services' dependencies, all owned by the caller.
   *
   * @param transportThreads the name prefix of the transport's threads
   * @param memory limits the memory of requests and responses in flight
   */
  public record Dependencies(
      Store store,
      TxnStorage storage,
      Coprocessor coprocessor,
      KvEngine engine,
      RaftLog raftLog,
      Path dataDir,
      APIVersion apiVersion,
      OnlineConfig config,
      MetricRegistry metrics,
      SlowLog slowLog,
      Clock clock,
      Timers timers,
      EventLoops loops,
      String transportThreads,
      MemoryQuota memory,
      boolean inlineExecution,
      Importer importer,
      StreamLimit importStreams,
      BackupEndpoint backups,
      ChangeFeeds feeds,
      LogBackup log,
      UnloggedWrites unloggedWrites) {}

  public StoreServices(Dependencies deps) {

    this.blocking =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("store-rpc-", 0).factory());
    Executor handlers = RequestReservation.retaining(blocking);
    Store store = deps.store();
    this.metrics = new RpcMetrics(deps.metrics(), deps.clock(), deps.slowLog());
    ServiceContext context =
        new ServiceContext(
            new ClusterGuard(store.clusterId()),
            deps.loops()::current,
            deps.clock(),
            new TransportLoad(deps.transportThreads(), deps.clock()),
            new HealthReporter(store.storeId(), store::slowScore),
            HEALTH_FEEDBACK_INTERVAL,
            deps.timers(),
            metrics,
            deps.memory(),
            streams,
            deps.inlineExecution() ? inlineLoops(deps.loops()) : () -> null);
    this.services =
        List.of(
            new TikvService(
                new Storage(deps.storage().raw(), deps.storage().txn(), deps.unloggedWrites()),
                deps.coprocessor()::serve,
                new SplitRpc(store, deps.apiVersion()),
                new RaftRpcs(
                    store, blocking, RequestReservation.retaining(regionScanPool), streams),
                context),
            () ->
                new ImportSstService(deps.importer(), handlers)
                    .bind(deps.metrics(), deps.clock(), deps.importStreams()),
            new LivenessService(store, streams),
            new BackupService(
                deps.backups(),
                new VolumeSnapshots(store, streams),
                new BackupMetrics(deps.metrics()),
                handlers),
            new ChangeDataService(deps.feeds(), blocking, streams).withFeatures(),
            new LogBackupService(deps.log(), streams, blocking),
            new TopSqlService(deps.storage().topSql(), blocking, streams),
            new DeadlockService(
                deps.storage().deadlockDetector(), deps.storage().lockManager(), streams),
            new DebugService(
                store,
                new DebugService.Data(deps.engine(), deps.raftLog(), deps.memory()),
                deps.metrics(),
                deps.config(),
                deps.apiVersion(),
                handlers),
            // Not a method reference, which would load Logback in programs that use a different
            // logging backend.
            new DiagnosticsService(() -> Logging.file(), deps.dataDir(), handlers));
  }

  public List<BindableService> services() {
    return services;
  }

  /** The latency of requests; its first label is their type. */
  public Histogram requestDurations() {
    return metrics.durations();
  }

  /** Ends the streams that clients keep open. Each stream ends once its requests are answered. */
  public void endStreams() {
    streams.end();
  }

  /**
   * Proxies calls that are meant for other stores.
   *
   * @param ownAddress where clients reach this store
   * @param connectionsPerAddress connections kept to one target
   */
  public static ServerInterceptor forwarding(
      String ownAddress, KnownStores stores, ChannelPool channels, int connectionsPerAddress) {
    return new ForwardingInterceptor(ownAddress, stores, channels, connectionsPerAddress);
  }

  @Override
  public void close() {
    blocking.shutdownNow();
    regionScanPool.shutdownNow();
  }

  private static Supplier<@Nullable InlineLoop> inlineLoops(EventLoops loops) {
    return ThreadLocal.withInitial(() -> new InlineLoop(loops.current(), loops.afterIteration()))
        ::get;
  }
}
