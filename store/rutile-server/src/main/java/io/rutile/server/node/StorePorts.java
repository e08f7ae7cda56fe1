package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.base.log.Logging;
import io.rutile.base.release.Build;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.pd.PdClient;
import io.rutile.coprocessor.request.Coprocessor;
import io.rutile.proto.livenesspb.LivenessGrpc;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.channel.IdentityCheck;
import io.rutile.rpc.http.HttpServer;
import io.rutile.rpc.http.Router;
import io.rutile.rpc.server.OnePortServer;
import io.rutile.rpc.server.StreamLimit;
import io.rutile.server.access.StoreRequestFilter;
import io.rutile.server.access.StoreTransactions;
import io.rutile.server.config.ServerSection;
import io.rutile.server.config.TikvConfig;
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
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A store's gRPC and status ports. They open first, so that the addresses to register are known and
 * health probes get a response. Until {@link #serve}, calls are UNIMPLEMENTED and health is
 * NOT_SERVING. Used by the thread that starts the store; request handlers reach the running store
 * through one volatile reference.
 */
final class StorePorts {
  private static final int FORWARD_CONNECTIONS = 4;

  /** How long shutdown waits for requests in flight. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);

  private record Serving(
      StoreLayers layers,
      StoreTransactions.Dependencies transactions,
      DashboardRoutes.Activity activity) {}

  private final NodeContext context;
  private final StoreNetwork network;
  private final Readiness readiness = new Readiness();
  private final AccessControl access;
  private final OnePortServer server;
  private final String address;
  private final String statusAddress;
  private volatile @Nullable Serving serving;

  StorePorts(NodeContext context, StoreNetwork network, PdMetadataWiring pdMetadata) {
    this.context = context;
    this.network = network;
    Clock clock = context.clock();
    ServerSection config = context.config().server();
    var transactions = new StoreTransactions(() -> ifServing(Serving::transactions));
    this.access =
        new AccessControl(
            clock,
            new StoreRequestFilter(transactions, id -> region(id).map(RegionStatus::region)));
    var knownStores = new KnownStores(clock, network.timers(), this::clusterId, this::allStores);
    Endpoint endpoint = Endpoint.of(config.addr(), config.advertiseAddr());
    this.server = context.register(listen(endpoint, knownStores));
    this.address = endpoint.advertisedAddress(server.port());
    readiness.require("store_serving", () -> false);
    LoadSampler loadSampler = new LoadSampler(clock, context.metrics());
    loadSampler.start(network.timers());
    // Not a method reference, which would load Logback in programs that use a different logging
    // backend.
    var dashboard =
        new DashboardRoutes(
            clock,
            loadSampler,
            context.live(),
            this::nodeInfo,
            () -> Logging.file(),
            () -> ifServing(Serving::activity));
    this.statusAddress =
        config.statusAddr().isEmpty() ? "" : openStatusPort(config, dashboard, pdMetadata);
  }

  private OnePortServer listen(Endpoint endpoint, KnownStores knownStores) {
    OnePortServer.Builder builder = OnePortServer.builder();
    if (network.directFrames()) {
      builder
          .direct(TikvGrpc.getBatchCommandsMethod())
          .direct(TikvGrpc.getBatchRaftMethod())
          .direct(LivenessGrpc.getHeartbeatsMethod());
    }
    return builder
        .address(endpoint.host(), endpoint.port())
        .eventLoops(network.loops())
        .tls(network.tls())
        .access(access)
        .config(context.config().grpc())
        .memoryQuota(context.memory())
        .peerStream(TikvGrpc.getRaftMethod())
        .peerStream(TikvGrpc.getBatchRaftMethod())
        .peerStream(TikvGrpc.getSnapshotMethod())
        .peerStream(LivenessGrpc.getHeartbeatsMethod())
        .onEventLoop()
        .offEventLoop(TikvGrpc.getCheckLeaderMethod())
        .offEventLoop(TikvGrpc.getGetStoreSafeTSMethod())
        .notServingYet()
        .interceptor(new IdentityCheck(this::clusterId, this::storeId))
        .interceptor(
            StoreServices.forwarding(
                endpoint.advertisedAddress(endpoint.port()),
                knownStores,
                network.forwardingChannels(context),
                FORWARD_CONNECTIONS))
        .start();
  }

  /** Opens the status port and returns its advertised address. */
  private String openStatusPort(
      ServerSection config, DashboardRoutes dashboard, PdMetadataWiring pdMetadata) {
    StatusRoutes routes =
        new StatusRoutes(
            context.metrics(),
            readiness,
            context.live(),
            this::region,
            () -> "store " + storeId() + " at " + address);
    Router router = routes.router();
    dashboard.addTo(router);
    new ScrubRoutes(this::store).addTo(router);
    pdMetadata.addTo(router);
    Endpoint endpoint = Endpoint.of(config.statusAddr(), config.advertiseStatusAddr());
    HttpServer http =
        context.register(
            HttpServer.start(
                network.loops(), endpoint.host(), endpoint.port(), router, network.tls(), access));
    context.onStop(routes::stop);
    return endpoint.advertisedAddressOrHostOf(address, http.port());
  }

  /**
   * Reports through a readiness condition whether the store has joined a cluster. The Helm chart
   * creates a cluster only if every store reports that it has never joined one.
   */
  StoreData reportJoined(StoreData data) {
    boolean joined = StoreIdentity.exists(data.engine());
    readiness.require("joined_cluster", () -> joined || store() != null);
    return data;
  }

  void serve(StoreLayers layers, StoreData data) {
    Clock clock = context.clock();
    Store store = layers.store();
    ClusterMembership membership = layers.membership();
    PdClient pd = membership.pd();
    SlowLog slowLog = new SlowLog(clock);
    context.applyAndWatchConfig(current ->
        slowLog.setThresholds(
            current.slowLogThreshold().toNanos(),
            current.server().endPointSlowLogThreshold().toNanos()));
    var transactions =
        new StoreTransactions.Dependencies(
            layers.storage().concurrency(), new Cluster(network.channels(), pd, clock));
    var activity =
        new DashboardRoutes.Activity(
            new VitalsSource(
                store,
                () -> context.live().current().logBackup().lagLimit(),
                layers.movement().lateCommits(),
                clock),
            slowLog::recent,
            layers.movement().feeds()::status,
            layers.movement().backups().journal()::recent);
    StoreServices services = context.register(services(layers, data, slowLog));
    context.register(
        new BackgroundPacing(context, services.requestDurations(), data.engine(), layers).start());
    serving = new Serving(layers, transactions, activity);
    services.services().forEach(server::addService);
    server.setServing(true);
    store.health().setReachable(true);
    // The port is opened first but closed before the layers, so that it rejects new calls and
    // drains those in flight.
    context.onStop(() -> {
      services.endStreams();
      server.shutdown(DRAIN_TIMEOUT.toMillis());
    });
    var catchUp = context.register(new CatchUpPoller(store, membership, network, clock));
    readiness.require("raft_peers_caught_up", catchUp::isCaughtUp);
    readiness.require("data_intact", store.quarantine()::isEmpty);
    readiness.require("store_healthy", () -> store.failure().isEmpty());
    readiness.require("store_serving", () -> true);
  }

  /** Fails {@code /ready}, so that no other store is stopped while this one transfers leaders. */
  void reportStopping() {
    readiness.require("store_serving", () -> false);
  }

  private StoreServices services(StoreLayers layers, StoreData data, SlowLog slowLog) {
    TikvConfig config = context.config();
    DataMovement movement = layers.movement();
    Coprocessor coprocessor =
        new Coprocessor(layers.storage(), context.clock(), Randoms.system(), config.queries());
    coprocessor.loadFunctions();
    return new StoreServices(
        new StoreServices.Dependencies(
            layers.store(),
            layers.storage(),
            coprocessor,
            data.engine(),
            data.log(),
            Path.of(config.storage().dataDir()),
            config.storage().api(),
            context.live(),
            context.metrics(),
            slowLog,
            context.clock(),
            network.timers(),
            network.loops(),
            StoreNetwork.THREAD_NAME,
            context.memory(),
            config.server().inlineExecution(),
            movement.importer(),
            StreamLimit.forWindow(config.grpc().streamWindowBytes(), context.clock()),
            movement.backups(),
            movement.feeds(),
            movement.logBackup(),
            movement.unloggedWrites()));
  }

  AccessControl access() {
    return access;
  }

  String address() {
    return address;
  }

  /** Returns the advertised status address, or an empty string if there is no status port. */
  String statusAddress() {
    return statusAddress;
  }

  /** Returns the store, or null until it is serving. May be called by any thread. */
  @Nullable Store store() {
    StoreLayers layers = ifServing(Serving::layers);
    return layers == null ? null : layers.store();
  }

  private <T> @Nullable T ifServing(Function<Serving, T> getter) {
    Serving current = serving;
    return current == null ? null : getter.apply(current);
  }

  private CompletionStage<List<io.rutile.proto.metapb.Store>> allStores() {
    StoreLayers layers = ifServing(Serving::layers);
    return layers == null
        ? CompletableFuture.failedFuture(new IllegalStateException("the store is starting"))
        : layers.membership().gateway().allStores();
  }

  private long clusterId() {
    StoreLayers layers = ifServing(Serving::layers);
    return layers == null ? 0 : layers.membership().pd().clusterId();
  }

  private long storeId() {
    Store store = store();
    return store == null ? 0 : store.storeId();
  }

  private Optional<RegionStatus> region(long id) {
    Store store = store();
    return store == null ? Optional.empty() : store.region(id);
  }

  private Map<String, Object> nodeInfo() {
    StoreLayers layers = ifServing(Serving::layers);
    List<RegionStatus> regions = layers == null ? List.of() : layers.store().regions();
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("kind", "store");
    json.put("id", String.valueOf(storeId()));
    json.put("address", address);
    json.put(
        "version",
        layers == null ? StoreNode.TIKV_VERSION : layers.membership().meta().getVersion());
    json.put("release", Build.DESCRIPTION);
    json.put("serving", layers != null);
    json.put("regions", regions.size());
    json.put("leaders", regions.stream().filter(RegionStatus::isLeader).count());
    return json;
  }
}
