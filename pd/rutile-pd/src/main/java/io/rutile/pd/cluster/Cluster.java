package io.rutile.pd.cluster;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.base.text.Texts;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.Stored;
import io.rutile.pd.heartbeat.HeartbeatStreams;
import io.rutile.pd.heat.HeatHistory;
import io.rutile.pd.id.IdAllocator;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.recovery.RecoveryCluster;
import io.rutile.pd.recovery.RecoveryGaps;
import io.rutile.pd.recovery.UnsafeRecovery;
import io.rutile.pd.replication.ReplicationMode;
import io.rutile.pd.schedule.AdminOperators;
import io.rutile.pd.schedule.PeerIds;
import io.rutile.pd.schedule.SchedulerTable;
import io.rutile.pd.schedule.SchedulingCoordinator;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.operator.OperatorController;
import io.rutile.pd.schedule.placement.PlacementRules;
import io.rutile.pd.schedule.placement.RegionLabeler;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.NodeState;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.StoreStats;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A bootstrapped cluster on the PD leader: the {@link ClusterLoop}, which owns the region map,
 * together with the store registry and the heartbeat streams. It lives for one leader term.
 */
public final class Cluster implements AutoCloseable {
  /** How often a store's last heartbeat time is persisted. */
  private static final long PERSIST_INTERVAL_NANOS = 300_000_000_000L;

  /** The largest store record exempt from the space quota. Only very large labels exceed it. */
  private static final long STORE_RECORD_BYTES = 8 << 10;

  private final Clock clock;
  private final MetaKv meta;
  private final MetaPaths paths;
  private final ClusterLoop loop;
  private final StoreRegistry stores;
  private final PeerIds peerIds;
  private final SeedRegions seeds;
  private final HeartbeatStreams streams;
  private final MinResolvedTs minResolvedTs;
  private final SchedulingCoordinator scheduling;
  private final PlacementRules placement;
  private final RegionLabeler labeler;
  private final SchedulerTable schedulers;
  private final UnsafeRecovery recovery;
  private final HotRecorder hotRecorder;
  private final HeatHistory heat;
  private final ClusterUsage usage;
  private final RegionCapacity regionCapacity;
  private final ReplicationMode replicationMode;
  private final StoreProgress storeProgress = new StoreProgress();
  private final RepairDetector repairDetector = new RepairDetector();

  private Cluster(
      Clock clock,
      MetaKv meta,
      MetaPaths paths,
      ClusterLoop loop,
      HeartbeatStreams streams,
      SchedulingCoordinator scheduling,
      PlacementRules placement,
      RegionLabeler labeler,
      IdAllocator ids,
      LongSupplier timestamps,
      PeerIds peerIds,
      HotHistory hotHistory) {
    this.clock = clock;
    this.meta = meta;
    this.paths = paths;
    this.loop = loop;
    this.peerIds = peerIds;
    this.streams = streams;
    this.scheduling = scheduling;
    this.placement = placement;
    this.labeler = labeler;
    this.schedulers = new SchedulerTable(meta, paths, this::runOnLoop);
    this.schedulers.initial().forEach(scheduling::install);
    this.stores = new StoreRegistry(clock, meta.exemptUpTo(STORE_RECORD_BYTES), paths, loop);
    this.seeds = new SeedRegions(meta, paths);
    this.minResolvedTs = new MinResolvedTs(meta, paths.minResolvedTs());
    this.hotRecorder = new HotRecorder(clock, this, hotHistory);
    this.heat = new HeatHistory(clock, loop::image);
    this.usage = new ClusterUsage(loop::image);
    this.regionCapacity = new RegionCapacity(clock, Runtime.getRuntime().maxMemory());
    this.recovery =
        new UnsafeRecovery(clock, new RecoveryAdapter(ids, new RecoveryGaps(meta, timestamps)));
    this.replicationMode =
        new ReplicationMode(
            clock,
            new ReplicationModeStorage(),
            () -> ids.allocate(1),
            loop.image().config().replicationMode());
  }

  /** Persists the DR auto-sync state. */
  private final class ReplicationModeStorage implements ReplicationMode.Storage {
    @Override
    public byte @Nullable [] load() {
      return meta.get(paths.replicationMode());
    }

    @Override
    public void save(byte[] state) {
      meta.exempt().put(paths.replicationMode(), state);
    }
  }

  /** The cluster operations that unsafe recovery needs. */
  private final class RecoveryAdapter implements RecoveryCluster {
    private final IdAllocator ids;
    private final RecoveryGaps gaps;

    private RecoveryAdapter(IdAllocator ids, RecoveryGaps gaps) {
      this.ids = ids;
      this.gaps = gaps;
    }

    @Override
    public ClusterImage image() {
      return loop.image();
    }

    @Override
    public void bury(long storeId) {
      stores.bury(storeId);
    }

    @Override
    public void removePeer(long regionId, Peer peer) {
      runOnLoop(coordinator -> {
        RegionInfo region = image().regions().region(regionId);
        if (region != null && region.peer(peer.getId()) != null && !region.inJointState()) {
          AdminOperators.start(
              coordinator, image(), new AdminOperators.RemovePeer(regionId, peer.getStoreId()));
        }
      });
    }

    @Override
    public long newId() {
      return ids.allocate(1);
    }

    @Override
    public void haltScheduling(boolean halted) {
      runOnLoop(coordinator -> coordinator.haltForRecovery(halted));
    }

    @Override
    public void dropRegions() {
      Cluster.this.dropRegions();
    }

    @Override
    public void recordPossibleDataLoss(KeyRange range) {
      gaps.record(range);
    }
  }

  public static boolean exists(MetaKv meta, MetaPaths paths) {
    return meta.get(paths.cluster()) != null;
  }

  /** Loads the cluster from the metadata store. The caller starts its {@link #loop}. */
  public static Cluster load(
      LeaderEnvironment environment,
      MetaKv meta,
      MetaPaths paths,
      PdConfig config,
      long clusterId,
      IdAllocator ids,
      LongSupplier timestamps) {
    Clock clock = environment.clock();
    LocalRecords records = environment.records();
    HeartbeatStreams streams = new HeartbeatStreams(clusterId);
    ClusterLoop loop = new ClusterLoop(clock, config, streams, records.regions().get());
    OperatorController operators =
        new OperatorController(
            (region, command) -> {
              Peer leader = region.leader();
              if (leader != null) {
                streams.send(region.meta(), leader, command);
              }
            },
            records.operators());
    PlacementRules placement = new PlacementRules(meta, paths, config.replication(), loop::image);
    RegionLabeler labeler = new RegionLabeler(clock, meta, paths);
    PeerIds peerIds =
        new PeerIds(ids, work -> environment.threads().runInBackground("pd-peer-ids", work));
    SchedulingCoordinator scheduling =
        new SchedulingCoordinator(
            operators,
            peerIds,
            environment.random(),
            placement::current,
            labeler::current,
            clock.monotonicNanos());
    loop.setCoordinator(scheduling);
    Cluster cluster =
        new Cluster(
            clock,
            meta,
            paths,
            loop,
            streams,
            scheduling,
            placement,
            labeler,
            ids,
            timestamps,
            peerIds,
            records.hotHistory());
    cluster.stores.load();
    loop.seed(cluster.seeds.regions());
    return cluster;
  }

  /**
   * The scheduling coordinator. Except for its thread-safe methods, use it only on the loop's
   * thread; see {@link ClusterLoop#call}.
   */
  public SchedulingCoordinator scheduling() {
    return scheduling;
  }

  /**
   * Persists the first store and the first region.
   *
   * @throws ClusterException if they are invalid, or the cluster is already bootstrapped
   */
  public static void bootstrap(
      Clock clock,
      MetaKv meta,
      MetaPaths paths,
      long clusterId,
      PdConfig config,
      Store store,
      Region region) {
    checkBootstrapRequest(store, region);
    long nowNanos = clock.wallMillis() * 1_000_000L;
    io.rutile.proto.metapb.Cluster record =
        io.rutile.proto.metapb.Cluster.newBuilder()
            .setId(clusterId)
            .setMaxPeerCount(config.replication().maxReplicas())
            .build();
    Store first =
        store.toBuilder()
            .setState(StoreState.Up)
            .setNodeState(NodeState.Serving)
            .setLastHeartbeat(nowNanos)
            .build();
    boolean committed =
        meta.commit(
            TxnRequest.newBuilder()
                .addCompare(MetaKv.absent(paths.cluster()))
                .addSuccess(MetaKv.putOp(paths.cluster(), record.toByteArray()))
                .addSuccess(MetaKv.putOp(paths.bootstrapTime(), MetaKv.number(nowNanos)))
                .addSuccess(MetaKv.putOp(paths.store(first.getId()), first.toByteArray()))
                .addSuccess(MetaKv.putOp(paths.region(region.getId()), region.toByteArray()))
                .build());
    if (!committed) {
      throw alreadyBootstrapped();
    }
  }

  public static ClusterException alreadyBootstrapped() {
    return new ClusterException(ErrorType.ALREADY_BOOTSTRAPPED, "cluster is already bootstrapped");
  }

  private static void checkBootstrapRequest(Store store, Region region) {
    require(store.getId() != 0, "invalid zero store id");
    require(region.getId() != 0, "invalid zero region id");
    require(
        region.getStartKey().isEmpty() && region.getEndKey().isEmpty(),
        "invalid first region key range, must all be empty for bootstrap");
    require(
        region.getPeersCount() == 1,
        Texts.format(
            "invalid first region peer count %d, must be 1 for bootstrap", region.getPeersCount()));
    require(
        region.getPeers(0).getStoreId() == store.getId(),
        Texts.format(
            "invalid peer store id %d != %d", region.getPeers(0).getStoreId(), store.getId()));
    require(region.getPeers(0).getId() != 0, "invalid zero peer id");
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw ClusterException.unknown(message);
    }
  }

  public ClusterImage image() {
    return loop.image();
  }

  public ClusterLoop loop() {
    return loop;
  }

  public StoreRegistry stores() {
    return stores;
  }

  public HeartbeatStreams streams() {
    return streams;
  }

  private void runOnLoop(Consumer<SchedulingCoordinator> work) {
    schedule(coordinator -> {
      work.accept(coordinator);
      return Boolean.TRUE;
    });
  }

  /** Runs {@code work} on the loop's thread and waits for its result. */
  public <T> T schedule(Function<SchedulingCoordinator, T> work) {
    try {
      return loop.call(() -> work.apply(scheduling)).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RutileException cause) {
        throw cause;
      }
      throw e;
    }
  }

  /**
   * Starts the operators of an admin request, waiting for peer IDs if needed. Returns the reason if
   * the request was rejected.
   */
  public Optional<String> submit(AdminOperators.Request command) {
    return peerIds.retryIfExhausted(() ->
        schedule(coordinator ->
            Optional.ofNullable(AdminOperators.start(coordinator, image(), command))));
  }

  /** Records an upcoming split, so that the resulting regions are not merged for a while. */
  public void recordSplit(long oldRegion, LongStream newRegions) {
    loop.offer(
        new ClusterCommand.Call(
            () -> {
              long now = clock.monotonicNanos();
              scheduling.mergeChecker().recordSplit(oldRegion, now);
              newRegions.forEach(id -> scheduling.mergeChecker().recordSplit(id, now));
            },
            () -> {}));
  }

  public RegionSplitter splitter() {
    return new RegionSplitter(clock, this);
  }

  public BatchScatterer scatterer() {
    return new BatchScatterer(this);
  }

  public SchedulerTable schedulers() {
    return schedulers;
  }

  /** Drops the region map. It is rebuilt from heartbeats as the stores reconnect. */
  public void dropRegions() {
    loop.offer(new ClusterCommand.AllRegionsDrop());
    runOnLoop(SchedulingCoordinator::resetReadiness);
    streams.endAll();
  }

  public PlacementRules placement() {
    return placement;
  }

  public RegionLabeler labeler() {
    return labeler;
  }

  public MinResolvedTs minResolvedTs() {
    return minResolvedTs;
  }

  /** The persisted cluster metadata. */
  public io.rutile.proto.metapb.Cluster metadata() {
    return Stored.parse(
        io.rutile.proto.metapb.Cluster.parser(), meta.scanPrefix(paths.cluster()).getFirst());
  }

  public void putMetadata(io.rutile.proto.metapb.Cluster changed) {
    meta.exemptUpTo(MetaKv.MAX_DOCUMENT_BYTES).put(paths.cluster(), changed.toByteArray());
  }

  /** The bootstrap time, in Unix nanoseconds. */
  public long bootstrapNanos() {
    byte[] stored = meta.get(paths.bootstrapTime());
    return stored == null ? 0 : MetaKv.number(stored);
  }

  /**
   * @throws ClusterException if the store is unknown
   */
  public StoreInfo store(long storeId) {
    StoreInfo store = image().store(storeId);
    if (store == null) {
      throw StoreRegistry.notFound(storeId);
    }
    return store;
  }

  public void putStore(Store store) {
    stores.put(store, false);
  }

  public void setStoreLabels(long storeId, List<StoreLabel> labels, boolean replace) {
    stores.setLabels(storeId, labels, replace);
  }

  /**
   * Looks up the store that sent a heartbeat.
   *
   * @throws ClusterException if it is unknown or a tombstone
   */
  public StoreInfo reportingStore(long storeId) {
    StoreInfo store = store(storeId);
    if (store.isRemoved()) {
      throw new ClusterException(
          ErrorType.STORE_TOMBSTONE,
          Texts.format(
              "store is tombstone, store_id:%d, address:%s",
              store.id(), store.meta().getAddress()));
    }
    return store;
  }

  /** Handles a store heartbeat, and returns the store's previous state. */
  public StoreInfo handleStoreHeartbeat(StoreStats stats) {
    StoreInfo store = reportingStore(stats.getStoreId());
    usage.onHeartbeat(stats);
    loop.report(
        new ClusterCommand.StoreReport(stats, clock.wallMillis() * 1_000_000L),
        stats.getSerializedSize());
    if (clock.monotonicNanos() - store.persistedNanos() > PERSIST_INTERVAL_NANOS) {
      stores.persistHeartbeat(store.id());
    }
    return store;
  }

  /**
   * Submits a bucket report and waits for the loop, so that a stream cannot queue reports faster
   * than they are handled.
   */
  public void reportBuckets(Buckets buckets) {
    loop.offer(new ClusterCommand.BucketsReport(buckets));
    runOnLoop(coordinator -> {});
  }

  /** Whether an under-replicated region is being repaired; see {@link RepairDetector}. */
  public boolean isRepairing() {
    return repairDetector.isRepairInFlight(image(), placement.current());
  }

  /** The cluster version, which is the lowest version of any store that is not a tombstone. */
  public ReleaseVersion version() {
    return StoreRegistry.clusterVersion(image());
  }

  public ReplicationMode replicationMode() {
    return replicationMode;
  }

  public StoreProgress storeProgress() {
    return storeProgress;
  }

  /** The traffic history of this leader term. */
  public HeatHistory heat() {
    return heat;
  }

  public ClusterUsage usage() {
    return usage;
  }

  public UnsafeRecovery recovery() {
    return recovery;
  }

  /** Runs the periodic maintenance tasks. Called on a virtual thread. */
  public void runMaintenance() {
    regionCapacity.check(image().regions().size(), meta.heapBytes());
    stores.advanceStates();
    schedulers.persistState(clock.wallMillis());
    storeProgress.update(image(), scheduling.rebalancedMib());
    labeler.expire();
    minResolvedTs.persist(image(), clock.monotonicNanos());
    recovery.tick();
    hotRecorder.tick();
    heat.tick();
    replicationMode.tick(image());
    seeds.deleteIfObsolete(image().regions());
  }

  @Override
  public void close() {
    streams.close();
    loop.close();
  }
}
