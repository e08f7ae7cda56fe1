package io.rutile.txn.locktable;

import io.rutile.base.clock.Timers;
import io.rutile.base.collect.SortedTree;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RegionSnapshot;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** The {@link LockTable} of each region that this store leads. Thread-safe. */
public final class LockTables {
  /**
   * How long a closed table is kept. It must outlast the commands in flight, which would otherwise
   * open a new table, and the transfer, split or merge for which it was closed.
   */
  private static final long CLOSED_RETENTION_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Map<Long, LockTable> tables = new ConcurrentHashMap<>();
  private final Timers timers;
  private final LockBudget budget;

  /** A closed, empty table, for commands that must neither read nor keep locks in memory. */
  private final LockTable disabledTable;

  public LockTables(Timers timers, MetricRegistry metrics) {
    this.timers = timers;
    this.budget = new LockBudget(metrics);
    this.disabledTable = new LockTable(Context.getDefaultInstance(), 0, budget);
    disabledTable.discard();
  }

  /** Sets the memory limits for new locks. A store limit of 0 replicates all new locks. */
  public void setLimits(long regionBytes, long storeBytes) {
    budget.setLimits(regionBytes, storeBytes);
  }

  /** The table for a leader's snapshot that was taken for {@code request}. */
  public LockTable of(Context request, RegionSnapshot snapshot) {
    if (snapshot.flashbackStartTs() != 0) {
      // A flashback rewrites keys whether they are locked or not.
      discard(snapshot.regionId());
      return disabledTable;
    }
    long term = snapshot.term();
    long version = request.getRegionEpoch().getVersion();
    LockTable table = tables.get(snapshot.regionId());
    if (table == null || table.compareWith(term, version) < 0) {
      table = replace(request, snapshot);
    }
    return table.compareWith(term, version) == 0 ? table : disabledTable;
  }

  /**
   * Captures a region's in-memory locks, for use with a snapshot that is taken afterwards. A reader
   * without latches must capture the locks first, or it would miss a lock that moves to the lock CF
   * in between.
   */
  public Function<RegionSnapshot, SortedTree<byte[]>> capture(Context request) {
    LockTable captured = tables.getOrDefault(request.getRegionId(), disabledTable);
    SortedTree<byte[]> locks = captured.locks();
    return snapshot -> {
      LockTable table = of(request, snapshot);
      return table == captured ? locks : table.locks();
    };
  }

  private LockTable replace(Context request, RegionSnapshot snapshot) {
    Context region =
        Context.newBuilder()
            .setRegionId(snapshot.regionId())
            .setRegionEpoch(request.getRegionEpoch())
            .setPeer(request.getPeer())
            .setApiVersion(request.getApiVersion())
            .build();
    LockTable created = new LockTable(region, snapshot.term(), budget);
    return tables.merge(
        snapshot.regionId(),
        created,
        (old, _) -> {
          if (old.compareWith(snapshot.term(), region.getRegionEpoch().getVersion()) >= 0) {
            return old;
          }
          old.discard();
          return created;
        });
  }

  /** The locks that a region has in memory now, by encoded key. */
  public SortedTree<byte[]> locks(long regionId) {
    return tables.getOrDefault(regionId, disabledTable).locks();
  }

  /**
   * Closes the region's table, so that new locks are replicated, and calls {@code replicate} to
   * write the existing locks. Further calls return the same stage while the table is closed.
   */
  public CompletionStage<?> closeAndReplicate(
      long regionId, Function<LockTable, CompletionStage<?>> replicate) {
    LockTable table = tables.get(regionId);
    if (table == null) {
      return CompletableFuture.completedFuture(null);
    }
    return table.closeAndReplicate(() -> {
      removeLater(regionId, table);
      return replicate.apply(table);
    });
  }

  /** Drops the region's locks. */
  public void discard(long regionId) {
    LockTable table = tables.get(regionId);
    if (table != null && table.discard()) {
      removeLater(regionId, table);
    }
  }

  private void removeLater(long regionId, LockTable table) {
    timers.after(
        CLOSED_RETENTION_NANOS,
        () -> {
          table.discard();
          tables.remove(regionId, table);
        });
  }
}
