package io.rutile.verify.txn;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.Applied;
import io.rutile.region.RaftKv;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.RowCacheReader;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.storage.TxnStorage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One incarnation of a store: the real transaction layer over the simulated regions that it leads.
 */
final class SimStore implements RaftKv {
  /** Kept small so that keys collide on latches. */
  private static final int LATCH_SLOTS = 16;

  private static final int TXN_STATUSES = 16;
  private static final Duration LOCK_WAIT = Duration.ofMillis(150);

  private final TxnSim sim;
  private final TxnStorage storage;
  private boolean alive = true;

  SimStore(TxnSim sim) {
    this.sim = sim;
    StorageOptions.Settings settings =
        new StorageOptions.Settings(
            APIVersion.V1,
            new StorageOptions.Reads(1, 1000),
            new StorageOptions.Writes(8192, 1, LATCH_SLOTS, 100L << 20, 256L << 20, TXN_STATUSES),
            new StorageOptions.Locks(
                LOCK_WAIT,
                Duration.ofMillis(20),
                sim.options.pipelinedLocks(),
                true,
                sim.options.lockTableBytes(),
                1 << 20),
            ConfigRecords.defaults(StorageOptions.MaxTs.class));
    storage =
        TxnStorage.start(
            new StorageOptions(
                settings,
                this,
                sim.engine,
                count -> CompletableFuture.completedFuture(sim.oracle.next()),
                DeadlockTransport.NONE,
                sim.timers,
                sim.timers,
                (name, threads, maxTasksPerThread) -> new SimPool(sim),
                new MetricRegistry()));
  }

  TxnStorage storage() {
    return storage;
  }

  boolean isAlive() {
    return alive;
  }

  /** Crashes the store, which then neither sends nor receives. */
  void crash() {
    alive = false;
    storage.close();
  }

  @Override
  public CompletionStage<RegionSnapshot> snapshot(RegionContext context, ReadGuard guard) {
    SimRegion region = sim.region(context.regionId());
    return region == null ? regionNotFound(context) : region.snapshot(this);
  }

  @Override
  public CompletionStage<Applied> propose(
      RegionContext context, WriteBatchData data, Runnable onProposed) {
    SimRegion region = sim.region(context.regionId());
    return region == null
        ? regionNotFound(context)
        : region.propose(this, context, data, onProposed);
  }

  @Override
  public @Nullable RowCacheReader rowCacheReader(RegionContext context) {
    SimRegion region = sim.region(context.regionId());
    return region == null ? null : region.rowCacheReader(this, context);
  }

  private static <T extends @Nullable Object> CompletableFuture<T> regionNotFound(
      RegionContext context) {
    return CompletableFuture.failedFuture(RegionErrors.regionNotFound(context.regionId()));
  }
}
