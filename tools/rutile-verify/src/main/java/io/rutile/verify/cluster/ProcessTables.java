package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.MvccGetByKeyResponse;
import io.rutile.verify.pairs.PairCounts;
import io.rutile.verify.pairs.Version;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * Runs a {@link TableWorkload} on real servers, in the background. Call the methods in the order of
 * their declaration. Each method blocks until its step is done, and throws if a check has failed.
 */
public final class ProcessTables implements AutoCloseable {
  /** Keys at which regions must start, so that a flashback does not stop other workloads. */
  public static final List<ByteString> BOUNDARIES =
      Latin1.toByteString(List.of("t\200", "u", "x\0\0\1"));

  /** A run in real time performs fewer operations, so it has more readers than the simulation. */
  private static final int EXTRA_READERS = 3;

  private static final long IDLE_NANOS = 100 * World.MILLI;
  private static final long GC_CHECK_NANOS = 3 * World.SECOND;

  private final SplittableRandom random;
  private final Probes probes = new Probes().declare(DataMovementSim.PROBES);
  private final Path storage;
  private final GrpcCluster source;
  private final GrpcWorld world;
  private final TableWorkload workload;
  private final Phase phase;
  private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Void> failure = new CompletableFuture<>();
  private final Thread thread =
      Thread.ofPlatform().daemon().name("tables").unstarted(this::runLoop);
  private volatile long versions;
  private long startNanos;
  private long lastTs;

  /**
   * @param storage the directory for backups and the log
   */
  public ProcessTables(Endpoints endpoints, Coverage coverage, Path storage, long seed) {
    this.random = new SplittableRandom(seed);
    this.storage = storage;
    Layout layout =
        Stream.generate(() -> Layout.generate(random))
            .filter(candidate -> candidate.api() == endpoints.api() && coverage.allows(candidate))
            .findFirst()
            .orElseThrow();
    source = new GrpcCluster(endpoints, layout, coverage, storage, random.split(), probes);
    world = source.world();
    workload = new TableWorkload(source, source::logCheckpoint, random.split());
    phase = new Phase(world, Long.MAX_VALUE);
  }

  /** Returns candidate split keys: each key of the tables, and its immediate successor. */
  public List<ByteString> splitKeys() {
    return Latin1.toByteString(
        source.layout.keys().stream().flatMap(key -> Stream.of(key, key + '\0')).toList());
  }

  /** Whether the caller must set {@code gc.retention}, to a time that outlasts the run. */
  public boolean needsRetention() {
    return source.gc.hasRetention();
  }

  /** Starts the clients. The cluster must be healthy. */
  public void start() {
    thread.start();
    execute(() -> {
      startNanos = world.now();
      workload.startClients(phase);
      for (int i = 0; i < EXTRA_READERS; i++) {
        workload.startReader(phase);
      }
      workload.startAdminTasks(phase);
      if (source.layout.hasTransactions()) {
        world.start(
            "gc-observer",
            _ -> {
              while (phase.sleep(GC_CHECK_NANOS)) {
                observeGc();
              }
            });
      }
    });
  }

  private void runLoop() {
    try {
      while (true) {
        Runnable step = steps.poll();
        if (step != null) {
          step.run();
        }
        world.run(world.now() + IDLE_NANOS);
        versions = workload.history.versions().count();
      }
    } catch (RuntimeException | AssertionError e) {
      failure.completeExceptionally(e);
      Thread.interrupted(); // Clear any interrupt from close(), so that the fibers can unwind.
      world.abandon();
    }
  }

  private void execute(Runnable step) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    steps.add(() -> {
      step.run();
      done.complete(true);
    });
    CompletableFuture.anyOf(done, failure).join();
  }

  /** Compacts a table on one store, and records in the history if GC has dropped a version. */
  private void observeGc() {
    Table table = RandomChoices.oneOf(random, source.layout.txnTables());
    source.forEachRegion(
        table,
        world.now() + GC_CHECK_NANOS,
        slice -> {
          slice.keys().stream()
              .flatMap(key -> oldestCollectableVersion(key).stream())
              .findFirst()
              .filter(version -> isDropped(slice, version))
              .ifPresent(_ -> source.gc.recordDropped(1));
          return true;
        });
  }

  /** Returns a key's first version, if GC may remove it and nothing else can have removed it. */
  private Optional<Version> oldestCollectableVersion(String key) {
    var collectable = workload.history.versions(key).headMap(source.gc.safePoint(), true);
    return collectable.values().stream()
        .findFirst()
        .filter(first -> collectable.size() > 1 && TableTxn.PROTOCOLS.contains(first.change()))
        .filter(first -> workload.history.findErasingChange(first).isEmpty());
  }

  private boolean isDropped(Slice slice, Version version) {
    MvccGetByKeyRequest request =
        MvccGetByKeyRequest.newBuilder()
            .setContext(slice.context())
            .setKey(Latin1.toByteString(version.key()))
            .build();
    MvccGetByKeyResponse response =
        world.call(
            slice.region().leaderStoreId(),
            Duration.ofNanos(TableCluster.CALL_TIMEOUT_NANOS),
            store -> {
              store.compact(slice.table());
              return store.join(store.txn().mvccGetByKey(request));
            });
    return response.hasInfo()
        && response.getInfo().getWritesList().stream()
            .noneMatch(write -> write.getCommitTs() == version.fromTs());
  }

  /** Throws if a client has failed. */
  public void check() {
    failure.getNow(null);
  }

  /** The number of versions in the history. */
  public long progress() {
    return versions;
  }

  /**
   * Lets the writers, readers and admin tasks finish. Feeds and watches continue.
   *
   * @param minRunTime how long they must have run since {@link #start}
   */
  public void stop(Duration minRunTime) {
    execute(() -> {
      world.run(startNanos + minRunTime.toNanos());
      phase.end();
      workload.awaitClients();
    });
  }

  /** Destroys a table, if there is one. No replica may move meanwhile. */
  public void destroyTable() {
    execute(() ->
        workload.destroyTable(() ->
            source.run(
                "waiting for replicas",
                _ ->
                    source
                        .layout
                        .txnTables()
                        .forEach(table -> source.forEachRegion(table, this::hasCaughtUp)))));
  }

  /**
   * Whether every replica serves a replica read, which waits until the replica has applied all
   * committed entries.
   */
  private boolean hasCaughtUp(Slice slice) {
    return slice.region().peers().stream()
        .allMatch(peer -> {
          GetRequest request =
              GetRequest.newBuilder()
                  .setContext(slice.context().toBuilder().setPeer(peer).setReplicaRead(true))
                  .setKey(ByteString.copyFrom(slice.start()))
                  .setVersion(world.timestamp())
                  .build();
          return !source
              .callStore(peer.getStoreId(), store -> store.txn().get(request))
              .hasRegionError();
        });
  }

  /** Must be called before stores are lost permanently. */
  public void beforeLoss() {
    execute(workload::beforeLoss);
  }

  /** Must be called after unsafe recovery. */
  public void afterLoss() {
    execute(workload::afterLoss);
  }

  /**
   * Waits until the feeds, the watches and the log backup have caught up, and checks all results.
   */
  public void verify() {
    execute(() -> {
      workload.checkRefusals();
      workload.catchUp();
      lastTs = world.timestamp();
      workload.checker.checkPending();
    });
  }

  /** Restores a random backup or point in time into an empty cluster, and checks its rows. */
  public void restoreInto(Endpoints endpoints) {
    execute(() -> {
      GrpcCluster target =
          new GrpcCluster(
              endpoints, source.layout, source.coverage, storage, random.split(), probes);
      try {
        target.runUntil(() -> target.world().timestamp() > lastTs, () -> "the target's clock lags");
        target.run("the restore", _ -> workload.restoreInto(target, lastTs));
      } finally {
        target.world().abandon();
      }
      workload.checker.checkPending();
    });
  }

  /**
   * Returns the combinations of a data change and a read path that the finished steps have covered.
   */
  public PairCounts pairs() {
    return workload.checker.counts();
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
