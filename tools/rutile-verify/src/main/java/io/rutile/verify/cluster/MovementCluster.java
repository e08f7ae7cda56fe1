package io.rutile.verify.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.logbackuppb.FlushEvent;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated cluster whose stores also run CDC, log backup, backup and import. */
final class MovementCluster implements AutoCloseable {
  /** Far longer than a cluster needs to recover once the faults stop. */
  static final long CALM_NANOS = 600 * SimWorld.SECOND;

  private static final double DRIFT_MAX = 0.02;
  private static final long RETRY_NANOS = 300 * SimWorld.MILLI;
  private static final long CALL_NANOS = 15 * SimWorld.SECOND;

  final Layout layout;
  final SimWorld world;
  final SimGarbage garbage;
  final ClusterFaults injector;
  final ClusterChecker checker;
  final SimRpc rpc;
  final SimPdClient pd;
  final SimSafePoints safePoints;
  final SimBucket bucket;

  /** Unsafe recovery can bring back locks that then commit below a resolved ts. */
  boolean hasLostStores;

  private final MovementStore[] stores;
  private Consumer<FlushEvent> onFlush = event -> {};

  MovementCluster(
      int size,
      Layout layout,
      SplittableRandom random,
      Path directory,
      SimBucket bucket,
      Probes probes) {
    this.layout = layout;
    this.bucket = bucket;
    stores = new MovementStore[size];
    MovementStore.Settings settings = MovementStore.Settings.random(random);
    garbage = new SimGarbage(random.split(), probes);
    if (random.nextBoolean()) {
      garbage.enableRetention();
    }
    SimLayers layers =
        new SimLayers(
            size,
            ClusterSim.placementConfig(random.nextBoolean()),
            directory,
            garbage,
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
            random.nextBoolean() ? DRIFT_MAX : 0,
            ClusterSim.config(random.nextBoolean(), random.nextInt(2), false)
                .with("raftstore.entry-cache-bytes", MovementStore.Settings.quota(random))
                .with("raftstore.append-backlog-bytes", MovementStore.Settings.quota(random)),
            directory,
            layers,
            layers);
    cluster.skipIdleStores();
    double lostCalls = random.nextInt(3) * 0.01;
    world =
        new SimWorld(
            cluster, layers.placement(), layers.uppers(), random.split(), lostCalls, probes);
    rpc = new SimRpc(cluster, this::store);
    safePoints = new SimSafePoints(world.placement);
    garbage.use(safePoints);
    injector = new ClusterFaults(world, random.split(), layout::boundary);
    checker = new ClusterChecker(cluster, world.placement, garbage);
    world.onStep(() -> {
      checker.everyStep();
      for (int i = 0; i < size; i++) {
        if (cluster.isUp(i)) {
          stores[i].checkMemory();
        }
      }
    });
  }

  /** The latest incarnation of a store, which may have stopped. */
  MovementStore store(int index) {
    return stores[index];
  }

  Stream<MovementStore> running() {
    return IntStream.range(0, stores.length).filter(world.cluster::isUp).mapToObj(this::store);
  }

  boolean isReachable(int index) {
    return world.cluster.isUp(index) && !world.cluster.isPaused(index);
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
    if (!injector.runUntilReplicated(world.now() + CALM_NANOS)) {
      throw new ClusterViolation("regions do not become fully replicated: " + injector.unsettled());
    }
  }

  /** Runs a client to completion, and fails on a timeout. */
  void run(String name, Fiber.Body client) {
    AtomicBoolean done = new AtomicBoolean();
    world.start(
        name,
        self -> {
          client.run(self);
          done.set(true);
        });
    runUntil(done::get, () -> name + " does not finish");
  }

  void runUntil(BooleanSupplier condition, Supplier<String> otherwise) {
    long deadline = world.now() + CALM_NANOS;
    while (!condition.getAsBoolean()) {
      if (world.now() >= deadline) {
        throw new ClusterViolation(otherwise.get());
      }
      world.run(world.now() + RETRY_NANOS);
    }
  }

  /**
   * Runs a step on each region of a table, retrying until it returns true.
   *
   * @param step may throw {@link SimRpc.Unavailable}
   */
  void forEachRegion(Table table, Predicate<Slice> step) {
    forEachRegion(table, Long.MAX_VALUE, step);
  }

  /** Like {@link #forEachRegion(Table, Predicate)}, but gives up at a deadline. */
  void forEachRegion(Table table, long untilNanos, Predicate<Slice> step) {
    byte[] from = table.range().start();
    while (Bytes.compare(from, table.range().end()) < 0 && world.now() < untilNanos) {
      Slice slice = sliceFrom(table, from);
      if (slice != null && succeeds(step, slice)) {
        from = slice.end();
      } else {
        Fiber.current().sleep(RETRY_NANOS);
      }
    }
  }

  private @Nullable Slice sliceFrom(Table table, byte[] start) {
    boolean encoded = !table.raw() || layout.api() == APIVersion.V2;
    RegionInfo region = world.placement.locate(encoded ? KeyCodec.encode(start) : start);
    if (region == null) {
      return null;
    }
    byte[] end = encoded ? KeyCodec.decodeBound(region.endKey()) : region.endKey();
    Context context = world.context(region, Objects.requireNonNull(region.leader()), start);
    return new Slice(table, region, context, start, Bytes.smallerEnd(end, table.range().end()));
  }

  private static boolean succeeds(Predicate<Slice> step, Slice slice) {
    try {
      return step.test(slice);
    } catch (SimRpc.Unavailable e) {
      return false;
    }
  }

  /** A client's call to the leader of a slice's region. */
  <A> A callLeader(Slice slice, Function<MovementStore, CompletionStage<A>> request) {
    return callStore(slice.region().leaderStoreId(), request);
  }

  /** A client's call to a store. */
  <A> A callStore(long storeId, Function<MovementStore, CompletionStage<A>> request) {
    return call(storeId, store -> store.fibers().join(request.apply(store)));
  }

  /** Like {@link #callStore}, for a blocking handler. */
  <A> A call(long storeId, Function<MovementStore, A> handler) {
    return rpc.call(SimRpc.CLIENT, storeId, CALL_NANOS, handler);
  }

  /** Resolves a lock as a client does; false while its transaction is alive. Any fiber may call. */
  boolean resolve(LockInfo lock) {
    return onLock(calls -> calls.resolve(lock, world.now() + CALL_NANOS));
  }

  /** See {@link TxnCalls#push}. */
  boolean push(LockInfo lock, long readTs) {
    return onLock(calls -> calls.push(lock, readTs, world.now() + CALL_NANOS));
  }

  private boolean onLock(Predicate<TxnCalls> step) {
    try {
      return step.test(new TxnCalls(world, Fiber.current()));
    } catch (TxnCalls.GivenUp e) {
      throw new SimRpc.Unavailable("the region of a lock");
    }
  }

  void awaitMemoryReleased() {
    runUntil(
        () -> running().allMatch(store -> store.accountedBytes() == 0),
        () -> "accounted memory does not return to zero");
  }

  @Override
  public void close() {
    world.abandon();
    world.cluster.close();
  }
}
