package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.RutileException;
import io.rutile.base.log.Logging;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.release.Build;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.base.thread.Fatal;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.TsoRange;
import io.rutile.coprocessor.request.Coprocessor;
import io.rutile.proto.livenesspb.LivenessGrpc;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.region.observe.RegionObserver;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.Gzip;
import io.rutile.rpc.channel.IdentityCheck;
import io.rutile.rpc.http.HttpServer;
import io.rutile.rpc.http.Router;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.server.OnePortServer;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.access.StoreRequestFilter;
import io.rutile.server.access.StoreTransactions;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.metrics.DiskMetrics;
import io.rutile.server.metrics.PdMetrics;
import io.rutile.server.metrics.StoreReadings;
import io.rutile.server.resolvedts.ResolvedTs;
import io.rutile.server.service.KnownStores;
import io.rutile.server.service.SlowLog;
import io.rutile.server.service.StoreServices;
import io.rutile.server.status.DashboardRoutes;
import io.rutile.server.status.LoadSampler;
import io.rutile.server.status.Readiness;
import io.rutile.server.status.ScrubRoutes;
import io.rutile.server.status.StatusRoutes;
import io.rutile.server.status.VitalsSource;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.store.StoreIdentity;
import io.rutile.store.StoreOptions;
import io.rutile.store.transport.GrpcRaftTransport;
import io.rutile.txn.groups.BackgroundQuota;
import io.rutile.txn.pool.TaskPools;
import io.rutile.txn.scheduler.EngineFlowControl;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.storage.TxnStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running store: everything from the disk to the ports.
 *
 * <p>Start order, each part standing on those before it: ports (so that the addresses to register
 * are known; calls are UNIMPLEMENTED and health is NOT_SERVING until the end), PD client, data
 * engine and Raft log (these three at the same time), store, transactions, services, status pages.
 * Stop is the reverse: other stores take over the regions that are led here, new calls are refused,
 * calls in flight are answered, then the layers below close, so that nothing is acknowledged that
 * is not durable, and no thread is left.
 *
 * <p>{@link #start} and {@link #close} are called by one thread.
 */
public final class StoreNode implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StoreNode.class);

  /** The TiKV release whose protocol and behaviour this store follows. */
  public static final String TIKV_VERSION = ReleaseVersion.CURRENT.toString();

  private static final String TRANSPORT = "grpc-server";

  /** How long PD is asked before the log says that it does not answer. */
  private static final Duration PD_PATIENCE = Duration.ofSeconds(10);

  /** How long requests that are under way when the store stops may take. */
  private static final Duration LAST_ANSWERS = Duration.ofSeconds(2);

  private static final int FORWARD_CONNECTIONS = 4;

  private final LiveConfig live;
  private final TikvConfig config;
  private final Fatal fatal;
  private final MemoryQuota memory;
  private final Clock clock = Clock.system();
  private final MetricRegistry metrics = new MetricRegistry();
  private final SlowLog slowLog = new SlowLog(clock);
  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private final AtomicReference<@Nullable Store> serving = new AtomicReference<>();
  private final StoreTransactions transactions = new StoreTransactions();
  private final AccessControl access =
      new AccessControl(
          clock, new StoreRequestFilter(transactions, id -> region(id).map(RegionStatus::region)));
  private String address = "";
  private String statusAddress = "";
  private String version = TIKV_VERSION;
  private Map<String, String> labels = Map.of();
  private volatile long storeId;
  private volatile long clusterId;

  private StoreNode(LiveConfig live, Fatal fatal) {
    this.live = live;
    this.config = live.current();
    this.memory = new MemoryQuota(config.grpc().memoryQuotaBytes());
    this.fatal = fatal;
  }

  /**
   * Starts a store and waits until it serves.
   *
   * @param live the configuration; items that change while running are followed
   * @param fatal ends the process when an owner thread of the store dies
   * @throws RutileException when a port is taken, PD refuses this store, or the data cannot be
   *     used, with the reason; nothing is left running then
   */
  public static StoreNode start(LiveConfig live, Fatal fatal) {
    StoreNode node = new StoreNode(live, fatal);
    try {
      node.startParts();
      return node;
    } catch (IOException e) {
      node.close();
      throw StoreStartException.unusable(node.config.storage().dataDir(), e);
    } catch (CorruptionException e) {
      node.close();
      throw StoreStartException.damaged(node.config.storage().dataDir(), e);
    } catch (RuntimeException e) {
      node.close();
      throw e;
    }
  }

  /**
   * How a store talks to others.
   *
   * @param options of connections
   * @param tls null for none
   */
  private record Wire(
      EventLoops loops,
      ThreadTimers timers,
      @Nullable TlsIdentity tls,
      ChannelOptions options,
      ChannelPool channels) {}

  private void startParts() throws IOException {
    StartReport.log(live);
    Path directory = StoreDirectories.prepare(config);
    Wire wire = openWire();
    KnownStores knownStores = new KnownStores(clock, wire.timers());
    OnePortServer server = listen(wire, knownStores);
    Readiness readiness = new Readiness();
    readiness.require("store_serving", () -> serving.get() != null);
    DashboardRoutes dashboard = dashboard(wire);
    PdMemory pdMemory = new PdMemory(directory, clock);
    openStatusPort(wire, readiness, dashboard, pdMemory);

    Opening<StoreData> recovery =
        opened(
            new Opening<>(
                "open-data",
                owner ->
                    reportJoined(
                        readiness,
                        StoreData.open(directory, live, metrics, clock, pdMemory.time(), owner))));
    PdClient pd = opened(connectToPd(wire));
    clusterId = pd.clusterId();
    ClientPdGateway gateway = opened(new ClientPdGateway(pd, new PdMetrics(metrics, clock)));
    StoreAddresses addresses = new StoreAddresses(gateway);
    StoreData data = recovery.await();
    ClusterMembership membership =
        opened(new ClusterMembership(pd, gateway, pdMemory, directory, clock, fatal));
    storeId = StoreIdentity.storedId(data.engine(), clusterId);
    membership.followPd(wire.tls() == null ? null : access, wire.timers());
    var registration = membership.check(config, storeId, address, wire.tls());
    version = registration.version();
    labels = registration.labels();
    live.onChange(changed -> metrics.setBrief(changed.server().simplifyMetrics()));
    metrics.setBrief(config.server().simplifyMetrics());
    StoreReadings.register(
        metrics, live, new DiskMetrics(data.engine(), data.log(), data.space()), memory);

    ReplicationHooks hooks = new ReplicationHooks(config.storage().api());
    LeadershipObserver leadership = new LeadershipObserver();
    ResolvedTs resolvedTs = new ResolvedTs(config.resolvedTs());
    DataMovement movement = new DataMovement(live);
    List<RegionObserver> observers =
        List.of(leadership, movement.feeds(), movement.log(), resolvedTs);
    GrpcRaftTransport transport = transport(wire, gateway);
    Store store = openStore(data, gateway, transport, hooks, observers, membership.fatal());
    if (storeId == 0) {
      storeId = store.storeId();
      membership.onFirstStart(storeId, address);
    }
    membership.onOpened(config, storeId);
    live.onChange(changed -> store.configure(changed.raftstore()));
    TxnStorage storage = startTransactions(wire, data, store, pd, addresses, pdMemory.time());
    membership.bind(store, storage, this::meta);
    if (config.resourceControl()) {
      opened(
              new ResourceGroupWatch(
                  pd::resourceGroups, storage.resourceGroups(), clock, wire.timers()))
          .look();
    }
    transactions.bind(storage.concurrency(), new Cluster(wire.channels(), pd, clock));
    hooks.bind(storage);
    leadership.bind(storage);
    var leaderChecks = new GrpcLeaderChecks(wire.channels(), addresses);
    resolvedTs.start(
        new ResolvedTs.Parts(
            store,
            storage,
            pd::tso,
            leaderChecks,
            least -> pd.reportMinResolvedTs(storeId, least),
            new FeedFollowers(movement.feeds(), movement.log(), live),
            TaskPools.threads(clock, metrics).create("resolved-ts", 1, Integer.MAX_VALUE),
            clock,
            wire.timers(),
            metrics));
    if (config.resolvedTs().enabled()) {
      hooks.bindEarlyReads(resolvedTs::hurry);
    }
    live.onChange(changed -> resolvedTs.setSettings(changed.resolvedTs()));
    // Before the store is closed, whose snapshots they read.
    started.push(resolvedTs);
    opened(movement)
        .start(
            new DataMovement.Parts(
                store,
                storage,
                data.engine(),
                data.space(),
                data.imports(),
                pd,
                wire.channels(),
                addresses,
                resolvedTs,
                hooks::collectedUpTo,
                pdMemory.time(),
                wire.timers(),
                metrics,
                memory));
    var imports = new GcWiring.Imports(data.imports(), movement.importer().admission());
    var safePoints = GcWiring.forCollection(pd, config.storage().api(), pdMemory.kept());
    hooks.bindCollection(GcWiring.start(storage, store, data.filter(), imports, safePoints, live));
    serve(server, store, storage, data, wire, movement);
    BackgroundQuota quota = storage.resourceGroups().quota();
    opened(new BackgroundPacing(metrics, live, data.engine(), transport, quota).start(clock));
    dashboard.bind(activity(store, movement));
    knownStores.bind(clusterId, gateway::allStores);
    readiness.require("store_healthy", () -> store.failure().isEmpty());
    var catchUp = opened(new CatchUpPolling(store, addresses, leaderChecks, pd, wire.tls(), clock));
    readiness.require("raft_peers_caught_up", catchUp::isCaughtUp);
    serving.set(store);
    LOG.atInfo()
        .addKeyValue("cluster_id", pd.clusterId())
        .addKeyValue("status_addr", statusAddress)
        .addKeyValue("data_dir", directory.toAbsolutePath())
        .addKeyValue("pd", config.pd().endpoints())
        .addKeyValue("store_id", storeId)
        .addKeyValue("address", address())
        .log("store is ready to serve");
  }

  /** The Helm chart creates a cluster only if every store says that it has never joined one. */
  private StoreData reportJoined(Readiness readiness, StoreData data) {
    boolean joined = StoreIdentity.exists(data.engine());
    readiness.require("joined_cluster", () -> joined || serving.get() != null);
    return data;
  }

  private PdClient connectToPd(Wire wire) {
    return PdSearch.untilFound(
        wire.channels(), config.pd().endpoints(), clock, PD_PATIENCE, LOG::warn);
  }

  private Wire openWire() throws IOException {
    EventLoops loops = opened(EventLoops.create(TRANSPORT, config.server().transportThreads()));
    ThreadTimers timers = opened(new ThreadTimers("store-timer"));
    TlsIdentity tls = config.security().tls().map(f -> opened(TlsIdentity.load(f))).orElse(null);
    ChannelOptions options = ChannelOptions.of(tls);
    return new Wire(loops, timers, tls, options, opened(new ChannelPool(options, loops)));
  }

  private GrpcRaftTransport transport(Wire wire, ClientPdGateway gateway) {
    GrpcRaftTransport transport =
        new GrpcRaftTransport(
            raftChannels(wire),
            gateway,
            clock,
            wire.timers(),
            config.raftstore().snapshots().ioMaxBytesPerSecond(),
            new LinkFailures(serving));
    Consumer<TikvConfig> follow =
        now -> {
          transport.setSnapshotBytesPerSecond(now.raftstore().snapshots().ioMaxBytesPerSecond());
          transport.setFrameMessagesMax(now.raftstore().pools().messagesPerFrame());
        };
    follow.accept(config);
    live.onChange(follow);
    return transport;
  }

  private Store openStore(
      StoreData data,
      ClientPdGateway gateway,
      GrpcRaftTransport transport,
      ReplicationHooks hooks,
      List<RegionObserver> observers,
      Fatal onFailure) {
    return opened(
        Store.open(
            new StoreOptions(
                config.raftstore(),
                data.engine(),
                data.log(),
                gateway,
                transport,
                clock,
                meta(),
                config.storage().api(),
                config.snapshotDir(),
                Randoms.system().create("store").nextLong(),
                data.space(),
                hooks,
                observers,
                metrics,
                onFailure,
                data.imports())));
  }

  private TxnStorage startTransactions(
      Wire wire, StoreData data, Store store, PdClient pd, StoreAddresses addresses, Clock time) {
    TxnStorage storage =
        opened(
            TxnStorage.start(
                new StorageOptions(
                    config.storageSettings(),
                    store,
                    data.engine(),
                    count -> pd.tsoBatch(count).thenApply(TsoRange::last),
                    new GrpcDeadlockTransport(pd, addresses, wire.channels()),
                    time,
                    wire.timers(),
                    TaskPools.threads(clock, metrics),
                    metrics,
                    memory)));
    follow(storage, config);
    live.onChange(changed -> follow(storage, changed));
    EngineFlowControl flow = storage.startFlowControl(config.flowControl());
    live.onChange(changed -> flow.setSettings(changed.flowControl()));
    return storage;
  }

  /** PD need not understand compressed requests, so that Raft has connections of its own then. */
  private ChannelPool raftChannels(Wire wire) {
    Gzip gzip = config.grpc().gzip();
    return gzip == null
        ? wire.channels()
        : opened(new ChannelPool(wire.options().withGzip(gzip), wire.loops()));
  }

  private static void follow(TxnStorage storage, TikvConfig config) {
    StorageOptions.Settings changed = config.storageSettings();
    storage.setWriteLimits(
        changed.writes().pendingWriteThreshold(), changed.writes().memoryQuota());
    storage.setLocks(changed.locks());
    storage.setThreads(changed.reads(), changed.writes().threads());
    storage.setWriteQuota(config.quota());
    storage.topSql().setSettings(config.topSql());
  }

  private void followSlowLogThresholds() {
    Consumer<TikvConfig> follow =
        now ->
            slowLog.setThresholds(
                now.slowLogThreshold().toNanos(),
                now.server().endPointSlowLogThreshold().toNanos());
    follow.accept(config);
    live.onChange(follow);
  }

  private OnePortServer listen(Wire wire, KnownStores knownStores) {
    Endpoint endpoint = Endpoint.of(config.server().addr(), config.server().advertiseAddr());
    OnePortServer server =
        OnePortServer.builder()
            .address(endpoint.host(), endpoint.port())
            .eventLoops(wire.loops())
            .tls(wire.tls())
            .access(access)
            .config(config.grpc())
            .memoryQuota(memory)
            .onEventLoop()
            .direct(TikvGrpc.getBatchCommandsMethod())
            .direct(TikvGrpc.getBatchRaftMethod())
            .direct(LivenessGrpc.getHeartbeatsMethod())
            .notServingYet()
            .interceptor(new IdentityCheck(() -> clusterId, () -> storeId))
            .interceptor(
                StoreServices.forwarding(
                    endpoint.advertisedAt(endpoint.port()),
                    knownStores,
                    wire.channels(),
                    FORWARD_CONNECTIONS))
            .start();
    address = endpoint.advertisedAt(server.port());
    live.onChange(changed -> memory.setLimitBytes(changed.grpc().memoryQuotaBytes()));
    return opened(server);
  }

  private void openStatusPort(
      Wire wire, Readiness readiness, DashboardRoutes dashboard, PdMemory pdMemory) {
    if (config.server().statusAddr().isEmpty()) {
      return;
    }
    StatusRoutes routes =
        new StatusRoutes(
            metrics, readiness, live, this::region, () -> "store " + storeId + " at " + address);
    Router router = routes.router();
    dashboard.addTo(router);
    new ScrubRoutes(serving::get).addTo(router);
    pdMemory.addTo(router);
    Endpoint endpoint =
        Endpoint.of(config.server().statusAddr(), config.server().advertiseStatusAddr());
    HttpServer http =
        opened(
            HttpServer.start(
                wire.loops(), endpoint.host(), endpoint.port(), router, wire.tls(), access));
    statusAddress = endpoint.advertisedBeside(address, http.port());
    started.push(routes::stop);
  }

  private DashboardRoutes dashboard(Wire wire) {
    LoadSampler load = new LoadSampler(clock, metrics);
    load.start(wire.timers());
    // Not a method reference, which would load Logback in programs that bring another one.
    return new DashboardRoutes(clock, load, live, () -> about(serving.get()), () -> Logging.file());
  }

  private DashboardRoutes.Activity activity(Store store, DataMovement movement) {
    return new DashboardRoutes.Activity(
        new VitalsSource(store, () -> live.current().logBackup().lagLimit(), clock),
        slowLog::recent,
        movement.feeds()::status,
        movement.backups().journal()::recent);
  }

  private Optional<RegionStatus> region(long id) {
    Store store = serving.get();
    return store == null ? Optional.empty() : store.region(id);
  }

  /** Who this is, for people; {@code store} is null until it serves. */
  private Map<String, Object> about(@Nullable Store store) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("kind", "store");
    json.put("id", String.valueOf(storeId));
    json.put("address", address);
    json.put("version", version);
    json.put("release", Build.DESCRIPTION);
    List<RegionStatus> regions = store == null ? List.of() : store.regions();
    json.put("serving", store != null);
    json.put("regions", regions.size());
    json.put("leaders", regions.stream().filter(RegionStatus::isLeader).count());
    return json;
  }

  private io.rutile.proto.metapb.Store meta() {
    io.rutile.proto.metapb.Store.Builder meta =
        io.rutile.proto.metapb.Store.newBuilder()
            .setAddress(address)
            .setStatusAddress(statusAddress)
            .setVersion(version)
            .setGitHash(Build.GIT_HASH)
            .setStartTimestamp(clock.wallMillis() / 1000)
            .setDeployPath(Path.of(config.storage().dataDir()).toAbsolutePath().toString());
    labels.forEach(
        (key, value) -> meta.addLabels(StoreLabel.newBuilder().setKey(key).setValue(value)));
    return meta.build();
  }

  private void serve(
      OnePortServer server,
      Store store,
      TxnStorage storage,
      StoreData data,
      Wire wire,
      DataMovement movement) {
    Coprocessor queries = new Coprocessor(storage, clock, Randoms.system(), config.queries());
    queries.loadFunctions();
    followSlowLogThresholds();
    StoreServices services =
        opened(
            new StoreServices(
                new StoreServices.Parts(
                    store,
                    storage,
                    queries,
                    data.engine(),
                    data.log(),
                    Path.of(config.storage().dataDir()),
                    config.storage().api(),
                    live,
                    metrics,
                    slowLog,
                    clock,
                    wire.timers(),
                    wire.loops(),
                    TRANSPORT,
                    memory,
                    movement.importer(),
                    movement.backups(),
                    movement.feeds(),
                    movement.log(),
                    movement.unloggedWrites())));
    services.services().forEach(server::addService);
    server.setServing(true);
    // First of all to stop, although the port was opened early: no new calls, answers for the rest.
    started.push(() -> {
      services.endStreams();
      server.shutdown(LAST_ANSWERS.toMillis());
    });
    // Even before that, while it still serves: the regions need a leader all the time.
    started.push(() -> leaveLeadership(store));
  }

  private void leaveLeadership(Store store) throws Exception {
    long patienceMillis = live.current().server().gracefulShutdownTimeout().toMillis();
    try {
      store.leaveLeadership().toCompletableFuture().get(patienceMillis, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      LOG.atWarn()
          .addKeyValue("store_id", storeId)
          .log(
              "timed out transferring leaders before shutdown, the remaining regions will hold"
                  + " elections");
    }
  }

  private <T extends AutoCloseable> T opened(T part) {
    started.push(part);
    return part;
  }

  /** {@code host:port} that clients are told. */
  public String address() {
    return address;
  }

  /** {@code host:port} of the status port that others are told; empty when there is none. */
  public String statusAddress() {
    return statusAddress;
  }

  /** Completes when a repair can only finish by closing this store and starting another. */
  public CompletionStage<Void> restartNeeded() {
    return Objects.requireNonNull(serving.get()).quarantine().reopenNeeded();
  }

  /** Corruption that a restart would not repair, but a {@link StoreRebuild} does. */
  Optional<String> corruptMetadata() {
    return Objects.requireNonNull(serving.get()).quarantine().corruptMetadata();
  }

  public LiveConfig config() {
    return live;
  }

  public long storeId() {
    return storeId;
  }

  /**
   * Stops everything that was started, in reverse order; a part that fails does not keep others.
   */
  @Override
  public void close() {
    if (started.isEmpty()) {
      return;
    }
    LOG.atInfo().addKeyValue("store_id", storeId).log("stopping store");
    Opening.closeAll(started);
    LOG.atInfo().addKeyValue("store_id", storeId).log("store stopped");
  }
}
