package io.rutile.pd;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Randoms;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.file.TempDirectory;
import io.rutile.base.log.Logging;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.release.Build;
import io.rutile.base.thread.Fatal;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.RaftMetaStore;
import io.rutile.meta.SpaceQuota;
import io.rutile.meta.etcd.EtcdAuthService;
import io.rutile.meta.etcd.EtcdClusterService;
import io.rutile.meta.etcd.EtcdKvService;
import io.rutile.meta.etcd.EtcdLeaseService;
import io.rutile.meta.etcd.EtcdMaintenanceService;
import io.rutile.meta.etcd.EtcdNode;
import io.rutile.meta.etcd.EtcdWatchService;
import io.rutile.meta.etcd.LeaderForwarder;
import io.rutile.meta.etcd.PeerMemberList;
import io.rutile.meta.etcd.WatchQuota;
import io.rutile.meta.peer.MemberChannels;
import io.rutile.pd.access.AccessException;
import io.rutile.pd.access.MemberAccess;
import io.rutile.pd.access.PolicyChanges;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.LocalRecords;
import io.rutile.pd.core.RegionFile;
import io.rutile.pd.http.AccessRoutes;
import io.rutile.pd.http.AdminRoutes;
import io.rutile.pd.http.ClusterMetrics;
import io.rutile.pd.http.ClusterRoutes;
import io.rutile.pd.http.ConfigRoutes;
import io.rutile.pd.http.DashboardRoutes;
import io.rutile.pd.http.HotHistoryRoutes;
import io.rutile.pd.http.HotRoutes;
import io.rutile.pd.http.KeyspaceIdRoutes;
import io.rutile.pd.http.LeaderOnlyHandlers;
import io.rutile.pd.http.LeaderRedirect;
import io.rutile.pd.http.LeadershipRoutes;
import io.rutile.pd.http.MemberMetrics;
import io.rutile.pd.http.MemberRoutes;
import io.rutile.pd.http.MonitorRoutes;
import io.rutile.pd.http.OperatorRoutes;
import io.rutile.pd.http.PersistFileRoutes;
import io.rutile.pd.http.ProfileRoutes;
import io.rutile.pd.http.RegionLabelRoutes;
import io.rutile.pd.http.RegionRoutes;
import io.rutile.pd.http.RegionScheduleRoutes;
import io.rutile.pd.http.ResourceRoutes;
import io.rutile.pd.http.RuleRoutes;
import io.rutile.pd.http.SchedulerRoutes;
import io.rutile.pd.http.ServerPages;
import io.rutile.pd.http.StoreRoutes;
import io.rutile.pd.http.TrendRoutes;
import io.rutile.pd.http.UnsafeRoutes;
import io.rutile.pd.member.DrStateFile;
import io.rutile.pd.member.EtcdLayout;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.pd.member.MemberDirectory;
import io.rutile.pd.member.MemberFiles;
import io.rutile.pd.member.MemberPublisher;
import io.rutile.pd.member.MemberSetup;
import io.rutile.pd.member.ReadinessWatch;
import io.rutile.pd.monitor.Monitor;
import io.rutile.pd.monitor.Servers;
import io.rutile.pd.restore.StoreCopies;
import io.rutile.pd.retention.RetentionWorker;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.service.Gate;
import io.rutile.pd.service.HandlerQuota;
import io.rutile.pd.service.KeyspaceService;
import io.rutile.pd.service.MemberForwarding;
import io.rutile.pd.service.MetaStorageService;
import io.rutile.pd.service.PdRequestFilter;
import io.rutile.pd.service.PdService;
import io.rutile.pd.service.RegionSyncClient;
import io.rutile.pd.service.RequestLimits;
import io.rutile.pd.service.ResourceManagerService;
import io.rutile.pd.service.ServerSurvey;
import io.rutile.pd.sync.RegionReplica;
import io.rutile.pd.takeover.ImportedData;
import io.rutile.pd.tso.TsoMetrics;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.HostPort;
import io.rutile.rpc.channel.IdentityCheck;
import io.rutile.rpc.diagnostics.DiagnosticsService;
import io.rutile.rpc.http.BodyQuota;
import io.rutile.rpc.http.ConnectionLimit;
import io.rutile.rpc.http.Router;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.server.OnePortServer;
import io.rutile.rpc.server.ResponseLimit;
import io.rutile.rpc.tls.TlsIdentity;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A PD member: the replicated metadata store, the {@linkplain LeaderCycle loop that starts and ends
 * its leader terms}, a peer port for the other members, and a client port for gRPC and HTTP. It can
 * be embedded; {@link #close} stops all its threads.
 *
 * <p>A single member is serving when {@link #start} returns. A member of a larger cluster serves
 * once it is elected.
 */
public final class PdServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PdServer.class);

  private static final long START_TIMEOUT_MILLIS = 30_000;
  private static final long POLL_MILLIS = 10;
  private static final long LINGER_MILLIS = 5_000;
  private static final long RESIGN_MILLIS = 1_000;
  private static final long SHUTDOWN_GRACE_MILLIS = 500;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  private final PdServerConfig config;
  private final Clock clock;
  private final MetricRegistry metrics;

  /** The running components, closed in the reverse of their start order. */
  private final Deque<AutoCloseable> components = new ArrayDeque<>();

  private final @Nullable TlsIdentity tls;
  private final ChannelOptions channelOptions;
  private final MemberAccess access;
  private final String peerUrl;
  private final long memberId;
  private final IdentityCheck identityCheck;
  private final RaftMetaStore store;
  private final MetaKv meta;
  private final HotHistory hotHistory;
  private final RegionReplica regions;
  private final RegionSyncClient regionSync;
  private final LeaderCycle cycle;
  private final MemberPublisher publisher;
  private final DrStateFile drState;
  private final int clientPort;
  private final String clientUrl;
  private List<String> httpRoutes = List.of();

  private PdServer(PdServerConfig config, Clock clock, MetricRegistry metrics, Fatal fatal) {
    this.config = config;
    this.clock = clock;
    this.metrics = metrics;
    try {
      Path directory = MemberFiles.memberDirectory(config.dataDir());
      MemberFiles.create(directory);
      TempDirectory.configureLibraries(directory);
      this.tls = config.tls().map(TlsIdentity::load).orElse(null);
      if (tls != null) {
        register(tls);
      }
      this.channelOptions = ChannelOptions.of(tls);
      this.access = register(new MemberAccess(clock, new PdRequestFilter(this::session)));
      HostPort peerListen = HostPort.parse(config.peerUrl());
      OnePortServer peerServer =
          register(
              OnePortServer.builder()
                  .address(peerListen.host(), Math.max(0, peerListen.port()))
                  .tls(tls)
                  .access(access.peerPort())
                  .maxConnections(
                      Math.min(
                          ConnectionLimit.shareOfOpenFiles(8), RequestLimits.MAX_PEER_CONNECTIONS))
                  .peerStream(PdPeerGrpc.getSendMethod())
                  .peerStream(PdPeerGrpc.getInstallFileMethod())
                  .onEventLoop(PdPeerGrpc.getSendMethod())
                  .start());
      this.peerUrl = advertisedUrl(config.advertisePeerUrl(), peerListen, peerServer.port());
      MemberStore member =
          new MemberStore.Opener(config, peerUrl, channelOptions, clock, metrics, fatal).open();
      MemberSetup setup = member.setup();
      this.memberId = setup.memberId();
      this.identityCheck = IdentityCheck.ofMember(member.identity()::clusterId, memberId);
      this.store = register(member.store());
      EtcdLayout.markAsMember(config.dataDir());
      SpaceQuota quota = new SpaceQuota(store, config.quotaBytes(), Share.PD_METADATA.bytes());
      this.meta = new MetaKv(store, quota);
      loadAccessPolicy();
      EtcdNode etcd = new EtcdNode(store, memberId, setup.groupId(), quota);
      peerServer.addService(member.peerService());
      peerServer.addService(new PeerMemberList(new EtcdClusterService(etcd, clock)));
      this.hotHistory = new HotHistory(directory.resolve("hot-region"));
      this.regions = register(new RegionReplica(new RegionFile(directory.resolve("region-meta"))));
      this.cycle = register(leaderCycle(directory));
      this.drState = register(new DrStateFile(meta, cycle::clusterId, config.dataDir()));
      ChannelPool channels = register(new ChannelPool(channelOptions));
      MemberDirectory members =
          new MemberDirectory(meta, config.name(), memberId, cycle::clusterId);
      MemberChannels memberChannels = new MemberChannels(channels, member.identity());
      this.regionSync = register(new RegionSyncClient(store, members, memberChannels, regions));
      HostPort clientListen = HostPort.parse(config.clientUrl());
      OnePortServer server =
          register(listen(clientListen, etcd, members, createForwardingChannels(member)));
      this.clientPort = server.port();
      String urls = advertisedUrl(config.advertiseClientUrl(), clientListen, clientPort);
      this.clientUrl = urls.split(",", -1)[0];
      this.publisher = register(new MemberPublisher(store, member.transport(), selfRecord(urls)));
      register(new ReadinessWatch(store, memberId)).start();
      register(new RetentionWorker(cycle::session, channels, clientUrl, clock)).start();
    } catch (RuntimeException e) {
      closeComponents();
      throw e;
    }
  }

  /** Runs before any port serves, so that a restart never leaves the member unprotected. */
  private void loadAccessPolicy() {
    await(() -> MemberAccess.hasReplayed(store), START_TIMEOUT_MILLIS);
    if (tls != null) {
      access.follow(store, memberId);
    } else if (MemberAccess.stored(meta).getEnabled()) {
      throw new AccessException(
          "access control is on, which needs TLS; restore the [security] settings, and run"
              + " `rutile pd-ctl access disable` before you remove them");
    }
  }

  private @Nullable LeaderSession session() {
    return cycle.session();
  }

  private LeaderCycle leaderCycle(Path directory) {
    return new LeaderCycle(
        clock,
        meta,
        store::isLeaseValid,
        config.config(),
        new LocalRecords(
            () -> regions,
            hotHistory,
            new OperatorJournal(metrics),
            new TsoMetrics(metrics, clock)),
        new LeaderCycle.DataSources(
            memberId,
            new ImportedData(directory)::importInto,
            new StoreCopies(tls, CONNECT_TIMEOUT)),
        Randoms.system().create("pd-cluster-id"));
  }

  private <T extends AutoCloseable> T register(T component) {
    components.push(component);
    return component;
  }

  /** Starts a member with the system clock and its own metric registry. Fatal errors are logged. */
  public static PdServer start(PdServerConfig config) {
    return start(
        config,
        Clock.system(),
        new MetricRegistry(),
        (reason, cause) -> LOG.error("{}", reason, cause));
  }

  /**
   * Starts a member and, if it is the only one, waits until it serves.
   *
   * @param fatal called when the member's store fails or the member is removed from the cluster
   * @throws io.rutile.base.error.RutileException if a port is in use, the data is unusable or the
   *     join is rejected
   */
  public static PdServer start(
      PdServerConfig config, Clock clock, MetricRegistry metrics, Fatal fatal) {
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    Fatal recordingFatal =
        (reason, cause) -> {
          fatal.stop(reason, cause);
          failure.complete(cause);
        };
    PdServer started = new PdServer(config, clock, metrics, recordingFatal);
    if (config.quotaBytes() > Share.PD_METADATA.bytes()) {
      LOG.atWarn()
          .addKeyValue("quota", Share.PD_METADATA.bytes())
          .log(
              "quota-backend-bytes is limited to a quarter of the heap; raise RUTILE_HEAP for more");
    }
    started.publisher.start();
    started.cycle.start();
    started.regionSync.start();
    started.drState.start();
    if (started.store.members().size() == 1) {
      started.awaitServing(failure);
    }
    return started;
  }

  /**
   * Delays the exit of a removed member, so that clients that know no other member can still get
   * the member list from it.
   */
  public static Fatal lingerIfRemoved(Fatal fatal) {
    return (reason, cause) -> {
      if (cause instanceof MetaStoreException e && e.kind() == MetaStoreException.Kind.REMOVED) {
        CompletableFuture.delayedExecutor(LINGER_MILLIS, TimeUnit.MILLISECONDS)
            .execute(() -> fatal.stop(reason, cause));
      } else {
        fatal.stop(reason, cause);
      }
    };
  }

  private String advertisedUrl(String configured, HostPort listen, int port) {
    return configured.isEmpty()
        ? (tls == null ? "http://" : "https://") + listen.host() + ":" + port
        : configured.replaceFirst(":0$", ":" + port);
  }

  private MemberRecord selfRecord(String clientUrls) {
    return MemberRecord.newBuilder()
        .setId(memberId)
        .setName(config.name())
        .addPeerUrls(peerUrl)
        .addAllClientUrls(List.of(clientUrls.split(",", -1)))
        .setGitHash(Build.GIT_HASH)
        .setDeployPath(config.dataDir().toAbsolutePath().toString())
        .build();
  }

  private MemberChannels createForwardingChannels(MemberStore member) {
    ChannelOptions options = channelOptions.withWindow(MemberChannels.FORWARDING_WINDOW_BYTES);
    EventLoops loops = register(EventLoops.create("pd-forward", 1));
    return new MemberChannels(
        register(ChannelPool.forForwarding(options, loops)), member.identity());
  }

  private OnePortServer listen(
      HostPort address, EtcdNode etcd, MemberDirectory members, MemberChannels channels) {
    Gate gate = new Gate(cycle);
    ThreadTimers timers = register(new ThreadTimers("pd-streams"));
    MemoryQuota inFlight = new MemoryQuota(Share.REQUESTS.bytes());
    WatchQuota watches = new WatchQuota(Share.PD_WATCHES.bytes());
    return OnePortServer.builder()
        .address(address.host(), Math.max(0, address.port()))
        .tls(tls)
        .access(access.clientPort())
        .maxConnections(
            Math.min(ConnectionLimit.shareOfOpenFiles(2), RequestLimits.MAX_CONNECTIONS))
        .config(RequestLimits.grpc())
        .memoryQuota(inFlight)
        .maxReadBytes(RequestLimits.MAX_READ_BYTES)
        .maxRequestBytes(RequestLimits.MAX_MESSAGE_BYTES)
        .routes(routes(members, etcd.quota()))
        .interceptor(identityCheck)
        .interceptor(new HandlerQuota(inFlight))
        .interceptor(new ResponseLimit(inFlight))
        .interceptor(watches)
        .interceptor(new MemberForwarding(store, memberId, channels))
        .service(HandlerQuota.withUploadAccounting(new PdService(gate, members).bindService()))
        .onEventLoop(PDGrpc.getTsoMethod())
        .service(new KeyspaceService(gate))
        .interceptor(new LeaderForwarder(etcd, channels))
        .service(new MetaStorageService(gate))
        .service(new ResourceManagerService(gate))
        .service(new EtcdClusterService(etcd, clock))
        .service(new EtcdKvService(etcd))
        .service(new EtcdLeaseService(etcd, Randoms.system().create("lease-ids").nextLong()))
        .service(new EtcdWatchService(etcd, timers, watches))
        .service(new EtcdMaintenanceService(etcd, clock))
        .service(new EtcdAuthService(etcd))
        .service(new DiagnosticsService(() -> Logging.file(), config.dataDir(), Runnable::run))
        .start();
  }

  private Router routes(MemberDirectory members, SpaceQuota quota) {
    HttpClient.Builder client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(CONNECT_TIMEOUT);
    if (tls != null) {
      client.sslContext(tls.httpClientContext());
    }
    metrics.registerReadings(new MemberMetrics(cycle, store, memberId, quota, clock));
    metrics.registerReadings(new ClusterMetrics(cycle));
    LeaderRedirect redirect = register(new LeaderRedirect(members, identityCheck, client::build));
    LeaderOnlyHandlers leaderOnly = new LeaderOnlyHandlers(cycle, redirect, clock);
    Router router = new Router(new BodyQuota(Share.PD_METADATA.bytes()));
    Future<Void> barrier = store.readBarrier().toCompletableFuture();
    BooleanSupplier caughtUp =
        () -> barrier.state() == Future.State.SUCCESS && store.isVoter(memberId);
    new MemberRoutes(
            cycle, members, redirect::isReachable, caughtUp, metrics, clock.wallMillis() / 1000)
        .addTo(router, leaderOnly);
    new LeadershipRoutes(leaderOnly).addTo(router);
    new StoreRoutes(leaderOnly).addTo(router);
    new RegionRoutes(leaderOnly).addTo(router);
    new ClusterRoutes(leaderOnly).addTo(router);
    new KeyspaceIdRoutes(leaderOnly).addTo(router);
    new ConfigRoutes(leaderOnly).addTo(router);
    new RuleRoutes(leaderOnly).addTo(router);
    new RegionLabelRoutes(leaderOnly).addTo(router);
    new SchedulerRoutes(leaderOnly).addTo(router);
    new OperatorRoutes(leaderOnly, clock).addTo(router);
    new HotRoutes(leaderOnly).addTo(router);
    new ResourceRoutes(leaderOnly).addTo(router);
    new AdminRoutes(leaderOnly).addTo(router);
    new UnsafeRoutes(leaderOnly).addTo(router);
    ServerSurvey servers = new ServerSurvey(cycle, members, channelOptions);
    new AccessRoutes(leaderOnly, new PolicyChanges(servers, access::refresh)).addTo(router);
    new RegionScheduleRoutes(leaderOnly).addTo(router);
    new TrendRoutes(leaderOnly, clock).addTo(router);
    new HotHistoryRoutes(hotHistory, clock).addTo(router);
    new PersistFileRoutes(drState).addTo(router);
    addDashboard(router, leaderOnly, redirect, members);
    register(new ProfileRoutes(cycle, config.config(), config.name())).addTo(router);
    httpRoutes = router.describe();
    return router;
  }

  private void addDashboard(
      Router router,
      LeaderOnlyHandlers leaderOnly,
      LeaderRedirect redirect,
      MemberDirectory members) {
    String scheme = tls == null ? "http" : "https";
    ServerPages pages = new ServerPages(redirect, members, scheme);
    new DashboardRoutes(cycle, leaderOnly, clock, pages, config.name()).addTo(router);
    Servers servers = new Servers(redirect::fetch, scheme, config.name(), members::members);
    Monitor monitor = register(new Monitor(cycle::session, servers, clock));
    monitor.start();
    new MonitorRoutes(leaderOnly, monitor, meta, clock).addTo(router);
  }

  /** Waits until this member is the leader and has published its client URLs. */
  private void awaitServing(CompletableFuture<Throwable> failure) {
    BooleanSupplier done = () -> failure.isDone() || (isLeader() && isPublished());
    long sinceNanos = clock.monotonicNanos();
    boolean finished;
    while (!(finished = await(done, POLL_MILLIS)) && !Thread.currentThread().isInterrupted()) {
      // Loading has no time limit, because it takes longer the more regions there are.
      if (cycle.isLoading()) {
        sinceNanos = clock.monotonicNanos();
      } else if (clock.monotonicNanos() - sinceNanos
          > TimeUnit.MILLISECONDS.toNanos(START_TIMEOUT_MILLIS)) {
        break;
      }
    }
    if (!finished || failure.isDone()) {
      close();
      throw new IllegalStateException(
          "PD member " + config.name() + " did not become leader", failure.getNow(null));
    }
  }

  /**
   * Waits until there is a leader and all members have published their client URLs.
   *
   * @throws IllegalStateException on timeout
   */
  public static void awaitGroup(List<PdServer> members) {
    boolean ready =
        await(
            () ->
                members.stream().allMatch(PdServer::isPublished)
                    && members.stream().anyMatch(PdServer::isLeader),
            START_TIMEOUT_MILLIS);
    if (!ready) {
      throw new IllegalStateException("timed out waiting for the PD members to elect a leader");
    }
  }

  private static boolean await(BooleanSupplier condition, long millis) {
    CountDownLatch sleepLatch = new CountDownLatch(1);
    try {
      for (long waited = 0; waited < millis; waited += POLL_MILLIS) {
        if (condition.getAsBoolean()) {
          return true;
        }
        sleepLatch.await(POLL_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /** The advertised client URL, {@code http://host:port}. */
  public String clientUrl() {
    return clientUrl;
  }

  /** The advertised peer URL. */
  public String peerUrl() {
    return peerUrl;
  }

  public int clientPort() {
    return clientPort;
  }

  /** The HTTP routes, each as {@code METHOD /path}. */
  public List<String> httpRoutes() {
    return httpRoutes;
  }

  public String name() {
    return config.name();
  }

  public long memberId() {
    return memberId;
  }

  public long clusterId() {
    return cycle.clusterId();
  }

  public boolean isLeader() {
    return cycle.session() != null;
  }

  /** Whether this member's client URLs are in the replicated member list. */
  public boolean isPublished() {
    return publisher.isPublished();
  }

  /** The number of regions that this member has synced from the leader; 0 while it leads. */
  public int syncedRegions() {
    return regions.size();
  }

  /** Stops the member. A leader transfers leadership first, to minimize client disruption. */
  @Override
  public void close() {
    if (store.leadership().serving() && store.members().size() > 1) {
      store.transferLeadership(0);
      await(() -> store.leadership().leaderId() != memberId, RESIGN_MILLIS);
    }
    closeComponents();
  }

  private void closeComponents() {
    while (!components.isEmpty()) {
      try {
        AutoCloseable component = components.pop();
        if (component instanceof OnePortServer server) {
          server.shutdown(SHUTDOWN_GRACE_MILLIS);
        } else {
          component.close();
        }
      } catch (Exception e) {
        LOG.atWarn()
            .addKeyValue("member", config.name())
            .setCause(e)
            .log("failed to close a component during PD shutdown");
      }
    }
  }
}
