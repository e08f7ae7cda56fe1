package io.rutile.verify.cluster;

import io.rutile.backup.coordinator.ClusterClient;
import io.rutile.backup.coordinator.CoordinatorContext;
import io.rutile.backup.log.LogAdmin;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.cdc.Connection;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.LockInfo;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A simulated or real cluster, as the clients of a {@link TableWorkload} see it. */
abstract class TableCluster {
  /** Far longer than a cluster needs to recover once the faults stop. */
  static final long RECOVERY_TIMEOUT_NANOS = 600 * World.SECOND;

  static final long CALL_TIMEOUT_NANOS = 15 * World.SECOND;

  private static final long RETRY_NANOS = 300 * World.MILLI;

  final Layout layout;
  final Coverage coverage;
  final SimGc gc;

  /**
   * Whether stores were lost. Unsafe recovery can bring back locks that then commit below a
   * resolved ts.
   */
  boolean hasLostStores;

  /** The start timestamps of transactions whose locks a range deletion may have erased. */
  final Set<Long> erasedTransactions = new HashSet<>();

  TableCluster(Layout layout, Coverage coverage, SplittableRandom random, Probes probes) {
    this.layout = layout;
    this.coverage = coverage;
    gc = new SimGc(random.split(), probes);
    if (random.nextBoolean() && coverage.expectsRejections()) {
      gc.enableRetention();
    }
  }

  abstract World world();

  abstract List<Long> storeIds();

  /** Returns false if the store is known to be down or paused. */
  abstract boolean isReachable(long storeId);

  /**
   * Calls a store with a handler that may block.
   *
   * @throws SimRpc.Unavailable if no response arrives
   */
  abstract <R> R call(long storeId, Function<StoreApi, R> handler);

  /** Sends the request to every store, without waiting for responses. */
  abstract void broadcast(BroadcastTxnStatusRequest request);

  abstract FeedStream openFeed(long storeId, Connection.Kind kind);

  /**
   * Returns the location of a folder in the external storage, which the source and target clusters
   * of a restore share.
   */
  abstract StorageBackend location(String folder);

  /**
   * Reads a file from the external storage, bypassing fault injection. Returns null if the file
   * does not exist.
   */
  abstract byte @Nullable [] readExternalFile(String path);

  /** Runs a backup or restore tool against this cluster. */
  abstract <T> T runTool(long seed, BiFunction<ClusterClient, CoordinatorContext, T> tool);

  abstract <T> T runLogAdmin(Function<LogAdmin, T> command);

  /** The highest safe point that GC has announced. PD accepts no service safe point below it. */
  abstract long announcedSafePoint();

  /** Lets GC pass all service safe points from now on, as after a long outage of their owners. */
  abstract void expireServiceSafePoints();

  /** Whether a key belongs to another workload that shares the cluster. */
  boolean isForeign(String key) {
    return false;
  }

  /** Runs a client to completion, and fails on a timeout. */
  void run(String name, Fiber.Body client) {
    AtomicBoolean done = new AtomicBoolean();
    world()
        .start(
            name,
            self -> {
              client.run(self);
              done.set(true);
            });
    runUntil(done::get, () -> name + " does not finish");
  }

  long waitTimeoutNanos() {
    return RECOVERY_TIMEOUT_NANOS;
  }

  void runUntil(BooleanSupplier condition, Supplier<String> timeoutMessage) {
    long deadline = world().now() + waitTimeoutNanos();
    while (!condition.getAsBoolean()) {
      if (world().now() >= deadline) {
        throw new ClusterViolation(timeoutMessage.get());
      }
      world().run(world().now() + RETRY_NANOS);
    }
  }

  /**
   * Runs a step on each region of a table, retrying until it returns true. The step may throw
   * {@link SimRpc.Unavailable}.
   */
  void forEachRegion(Table table, Predicate<Slice> step) {
    forEachRegion(table, Long.MAX_VALUE, step);
  }

  /** Like {@link #forEachRegion(Table, Predicate)}, but gives up at a deadline. */
  void forEachRegion(Table table, long untilNanos, Predicate<Slice> step) {
    byte[] from = table.range().start();
    while (Bytes.compare(from, table.range().end()) < 0 && world().now() < untilNanos) {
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
    RegionInfo region = world().locate(encoded ? KeyCodec.encode(start) : start);
    if (region == null) {
      return null;
    }
    byte[] end = encoded ? KeyCodec.decodeBound(region.endKey()) : region.endKey();
    Context context = world().context(region, Objects.requireNonNull(region.leader()), start);
    return new Slice(table, region, context, start, Bytes.smallerEnd(end, table.range().end()));
  }

  private static boolean succeeds(Predicate<Slice> step, Slice slice) {
    try {
      return step.test(slice);
    } catch (SimRpc.Unavailable e) {
      return false;
    }
  }

  <R> R callLeader(Slice slice, Function<StoreApi, CompletionStage<R>> request) {
    return callStore(slice.region().leaderStoreId(), request);
  }

  <R> R callStore(long storeId, Function<StoreApi, CompletionStage<R>> request) {
    return call(storeId, store -> store.join(request.apply(store)));
  }

  /**
   * Resolves a lock as a client does. Returns false if the lock's transaction is still alive. May
   * be called on any fiber.
   */
  boolean resolveLock(LockInfo lock) {
    return withTxnCalls(calls -> calls.resolve(lock, world().now() + CALL_TIMEOUT_NANOS));
  }

  /** Tries to push the lock's min_commit_ts past {@code readTs}. See {@link TxnCalls#push}. */
  boolean pushMinCommitTs(LockInfo lock, long readTs) {
    return withTxnCalls(calls -> calls.push(lock, readTs, world().now() + CALL_TIMEOUT_NANOS));
  }

  private boolean withTxnCalls(Predicate<TxnCalls> step) {
    try {
      return step.test(new TxnCalls(world(), Fiber.current()));
    } catch (TxnCalls.TimedOut e) {
      throw new SimRpc.Unavailable("the region of a lock");
    }
  }
}
