package io.rutile.verify.cluster;

import io.rutile.backup.coordinator.ClusterClient;
import io.rutile.backup.coordinator.CoordinatorContext;
import io.rutile.backup.log.LogAdmin;
import io.rutile.cdc.Connection;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusRequest;
import io.rutile.proto.logbackuppb.FlushEvent;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The cluster of a {@link DataMovementSim}, whose stores also run CDC, log backup, backup and
 * import.
 */
final class MovementCluster extends TableCluster implements AutoCloseable {
  private static final double MAX_DRIFT = 0.02;
  private static final long OUTAGE_NANOS = 30 * World.SECOND;

  final SimWorld world;

  final ClusterFaults injector;
  final ClusterChecker checker;
  final SimRpc rpc;
  final SimPdClient pd;
  final SimSafePoints safePoints;
  final SimBucket bucket;

  private final MovementStore[] stores;
  private Consumer<FlushEvent> onFlush = event -> {};

  MovementCluster(
      int size,
      Layout layout,
      SplittableRandom random,
      Path directory,
      SimBucket bucket,
      Probes probes) {
    this(size, layout, MovementStore.Settings.random(random), random, directory, bucket, probes);
  }

  private MovementCluster(
      int size,
      Layout layout,
      MovementStore.Settings settings,
      SplittableRandom random,
      Path directory,
      SimBucket bucket,
      Probes probes) {
    super(layout, Coverage.ALL, random, probes);
    this.bucket = bucket;
    stores = new MovementStore[size];

    SimLayers layers =
        new SimLayers(
            size,
            ClusterSim.placementConfig(random.nextBoolean()),
            directory,
            gc,
            random.split(),
            probes,
            (index, _) ->
                stores[index] =
                    new MovementStore(this, index, settings, directory.resolve("store-" + index)));
    pd = new SimPdClient(layers::placement, random.split());
    SimCluster cluster =
        new SimCluster(
            random.nextLong(),
            size,
            random.nextBoolean() ? MAX_DRIFT : 0,
            ClusterSim.config(random.nextBoolean(), random.nextInt(2), false)
                .with("raftstore.entry-cache-bytes", MovementStore.Settings.quota(random))
                .with("raftstore.append-backlog-bytes", MovementStore.Settings.quota(random)),
            directory,
            layers,
            layers);
    cluster.skipIdleStores();
    double callLossRate = random.nextInt(3) * 0.01;
    world =
        new SimWorld(
            cluster, layers.placement(), layers.txnLayers(), random.split(), callLossRate, probes);
    rpc = new SimRpc(cluster, this::store);
    safePoints = new SimSafePoints(world.placement);
    gc.setRegistry(safePoints);
    injector = new ClusterFaults(world, random.split(), layout::boundary);
    checker = new ClusterChecker(cluster, world.placement, gc, layout.api());
    world.onStep(() -> {
      checker.checkStep();
      for (int i = 0; i < size; i++) {
        if (cluster.isUp(i)) {
          stores[i].checkInvariants();
        }
      }
    });
  }

  /** Returns the latest incarnation of a store, which may have stopped. */
  MovementStore store(int index) {
    return stores[index];
  }

  Stream<MovementStore> runningStores() {
    return IntStream.range(0, stores.length).filter(world.cluster::isUp).mapToObj(this::store);
  }

  /** Sets the listener for the region checkpoints that stores announce. */
  void onFlush(Consumer<FlushEvent> listener) {
    onFlush = listener;
  }

  void announce(List<FlushEvent> events) {
    events.forEach(onFlush);
  }

  /** Runs until every region has its three voters. */
  void runUntilReplicated() {
    if (!injector.runUntilReplicated(world.now() + RECOVERY_TIMEOUT_NANOS)) {
      throw new ClusterViolation(
          "regions do not become fully replicated: " + injector.describeState());
    }
  }

  /** Calls a store as a client, with a handler that may block. */
  <R> R runOn(long storeId, Function<MovementStore, R> handler) {
    return rpc.call(SimRpc.CLIENT, storeId, CALL_TIMEOUT_NANOS, handler);
  }

  @Override
  World world() {
    return world;
  }

  @Override
  List<Long> storeIds() {
    return IntStream.range(0, stores.length).mapToObj(world.cluster::storeId).toList();
  }

  @Override
  boolean isReachable(long storeId) {
    int index = world.cluster.indexOf(storeId);
    return world.cluster.isUp(index) && !world.cluster.isPaused(index);
  }

  @Override
  <R> R call(long storeId, Function<StoreApi, R> handler) {
    return runOn(storeId, store -> handler.apply(new SimStoreApi(store)));
  }

  @Override
  void broadcast(BroadcastTxnStatusRequest request) {
    runningStores().forEach(store -> store.txn().broadcastTxnStatus(request));
  }

  @Override
  FeedStream openFeed(long storeId, Connection.Kind kind) {
    int index = world.cluster.indexOf(storeId);
    MovementStore store = stores[index];
    Connection connection = store.feeds.connect(kind, () -> {});
    return new FeedStream() {
      @Override
      public void request(ChangeDataRequest request) {
        if (!isBroken()) {
          connection.request(request);
        }
      }

      @Override
      public @Nullable ChangeDataEvent poll() {
        return isReachable(storeId) ? connection.poll() : null;
      }

      @Override
      public boolean isBroken() {
        return !world.cluster.isUp(index) || stores[index] != store;
      }

      @Override
      public void close() {
        if (!isBroken()) {
          connection.close();
        }
      }
    };
  }

  @Override
  StorageBackend location(String folder) {
    return SimBucket.backend(folder);
  }

  @Override
  byte @Nullable [] readExternalFile(String path) {
    return bucket.peek(path);
  }

  @Override
  <T> T runTool(long seed, BiFunction<ClusterClient, CoordinatorContext, T> tool) {
    SimClusterClient client = new SimClusterClient(this);
    return tool.apply(client, client.context(seed));
  }

  @Override
  <T> T runLogAdmin(Function<LogAdmin, T> command) {
    return command.apply(
        new LogAdmin(pd, new SimLogCluster(this, SimRpc.CLIENT), bucket.opener(SimBucket.CLIENT)));
  }

  @Override
  long announcedSafePoint() {
    return safePoints.announced();
  }

  @Override
  void expireServiceSafePoints() {
    safePoints.expireServiceSafePoints();
    bucket.failFor(OUTAGE_NANOS);
  }

  void awaitMemoryReleased() {
    runUntil(
        () -> runningStores().allMatch(store -> store.accountedBytes() == 0),
        () -> "accounted memory does not return to zero");
  }

  @Override
  public void close() {
    world.abandon();
    world.cluster.close();
  }
}
