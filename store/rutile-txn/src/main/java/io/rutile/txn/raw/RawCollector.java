package io.rutile.txn.raw;

import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.Async;
import io.rutile.base.threshold.Threshold;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Applied;
import io.rutile.region.RaftKv;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.region.WriteBatchData.DiskFull;
import io.rutile.txn.gc.GarbageSweep;
import io.rutile.txn.gc.GcJob;
import io.rutile.txn.gc.GcMetrics;
import io.rutile.txn.gc.GcRuntime;
import io.rutile.txn.gc.SafePoints;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Garbage-collects old RawKV versions in API V2, through Raft. It visits the regions that this
 * store leads, one batch at a time: it takes a snapshot, finds the garbage with a {@link
 * GarbageSweep}, and proposes the deletions as an ordinary write. The write carries the snapshot's
 * term, so it fails if the leader has changed in between.
 *
 * <p>A region is skipped if it has not changed since its last sweep and the safe point has not
 * reached the first timestamp at which one of its versions becomes garbage. A region that could not
 * be finished, because it split or its leader moved, is retried in the next GC round.
 *
 * <p>Owned by: the GC thread, which never blocks on replication or on the write rate limit.
 */
public final class RawCollector implements GcJob {
  private static final Logger LOG = LoggerFactory.getLogger(RawCollector.class);
  private static final int MAX_BATCH_SCANNED = Threshold.of(200_000);

  /** Lists the regions that this store currently leads, in any order. */
  @FunctionalInterface
  public interface LeaderRegions {
    List<LeaderRegion> list();

    /**
     * Returns a view that omits the regions with only transactional keys, because taking a snapshot
     * would needlessly wake them from hibernation.
     */
    default LeaderRegions withRawKeys() {
      return () ->
          list().stream()
              .filter(region -> RawVersionSweep.hasRawKeys(region.start(), region.end()))
              .toList();
    }
  }

  /**
   * A region that this store leads.
   *
   * @param context the region's request context
   * @param start encoded start key
   * @param end encoded end key, empty for unbounded
   * @param dataIndex the version of its data
   */
  public record LeaderRegion(Context context, byte[] start, byte[] end, long dataIndex) {
    long id() {
      return context.getRegionId();
    }
  }

  /**
   * The result of a region's last complete sweep.
   *
   * @param unchangedIndex the applied index at which the result was accurate, or -1 for none
   * @param nextGarbageTs the lowest safe point at which a kept version becomes garbage, as in
   *     {@link GarbageSweep.Batch}
   */
  private record SweepResult(long safePoint, long unchangedIndex, long nextGarbageTs) {}

  private final GcRuntime gc;
  private final GcMetrics metrics;
  private final GcMetrics.Tasks tasks;
  private final RaftKv raftKv;
  private final LeaderRegions leaders;
  private final GarbageSweep sweep;
  private final Map<Long, SweepResult> lastSweeps = new HashMap<>();
  private Runnable onDone = () -> {};

  public RawCollector(GcRuntime gc, RaftKv raftKv, LeaderRegions leaders, GarbageSweep sweep) {
    this(gc, raftKv, leaders, sweep, GcMetrics.GC_TASK);
  }

  /**
   * @param task the label under which the metrics count its work
   */
  RawCollector(
      GcRuntime gc, RaftKv raftKv, LeaderRegions leaders, GarbageSweep sweep, String task) {
    this.gc = gc;
    this.metrics = gc.metrics();
    this.tasks = metrics.tasksOf(task);
    this.raftKv = raftKv;
    this.leaders = leaders;
    this.sweep = sweep;
  }

  @Override
  public void runRound(SafePoints safePoints, Runnable done) {
    onDone = done;
    Deque<RegionRun> due = new ArrayDeque<>();
    Set<Long> leaderIds = new HashSet<>();
    List<LeaderRegion> regions = leaders.list();
    for (LeaderRegion region : regions) {
      leaderIds.add(region.id());
      long safePoint = safePoints.forRange(region.start(), region.end());
      if (safePoint != 0 && isDue(region, safePoint)) {
        due.add(new RegionRun(region, safePoint));
      }
    }
    lastSweeps.keySet().retainAll(leaderIds);
    metrics.skipped.add(regions.size() - due.size());
    nextRegion(due);
  }

  private boolean isDue(LeaderRegion region, long safePoint) {
    SweepResult last = lastSweeps.get(region.id());
    if (last == null) {
      return true;
    }
    if (Long.compareUnsigned(safePoint, last.safePoint()) <= 0) {
      return false;
    }
    return last.unchangedIndex() < region.dataIndex()
        || Long.compareUnsigned(safePoint, last.nextGarbageTs()) >= 0;
  }

  private void nextRegion(Deque<RegionRun> due) {
    RegionRun run = gc.closed().getAsBoolean() ? null : due.poll();
    if (run == null) {
      onDone.run();
      return;
    }
    tasks.started().increment();
    run.begin(due);
  }

  /** Collects one region in a round. Owned by the task that runs it. */
  private final class RegionRun {
    private final LeaderRegion region;
    private final long safePoint;
    private Deque<RegionRun> remaining = new ArrayDeque<>();
    private byte @Nullable [] from;
    private long firstVersion = -1;
    private boolean hasDeleted;
    private long nextGarbageTs = TimeStamp.MAX;
    private long startedNanos;

    RegionRun(LeaderRegion region, long safePoint) {
      this.region = region;
      this.safePoint = safePoint;
    }

    void begin(Deque<RegionRun> remainingRegions) {
      remaining = remainingRegions;
      startedNanos = gc.clock().monotonicNanos();
      takeSnapshot();
    }

    private void takeSnapshot() {
      CompletableFuture<RegionSnapshot> pendingSnapshot =
          raftKv
              .snapshot(RegionContext.of(region.context()), ReadGuard.LEADER)
              .toCompletableFuture();
      Async.whenComplete(
          pendingSnapshot,
          (snapshot, failure) ->
              gc.remover()
                  .after(
                      0,
                      () -> {
                        if (snapshot == null) {
                          fail(failure);
                        } else {
                          sweepSnapshot(snapshot);
                        }
                      }));
    }

    private void sweepSnapshot(RegionSnapshot pendingSnapshot) {
      GarbageSweep.Batch batch;
      long term;
      try (RegionSnapshot snapshot = pendingSnapshot) {
        if (firstVersion < 0) {
          firstVersion = snapshot.dataVersion();
        }
        term = snapshot.term();
        byte[] begin = from == null ? snapshot.startKey() : from;
        batch = sweep.next(snapshot, begin, params());
      } catch (RuntimeException e) {
        fail(e);
        return;
      }
      metrics.scannedRecords.add(batch.scanned());
      if (Long.compareUnsigned(batch.nextGarbageTs(), nextGarbageTs) < 0) {
        nextGarbageTs = batch.nextGarbageTs();
      }
      if (batch.modifies().isEmpty()) {
        advance(batch);
        return;
      }
      gc.remover().afterWriting(batch.bytes(), () -> write(batch, term));
    }

    private GarbageSweep.Params params() {
      return new GarbageSweep.Params(
          safePoint,
          TimeUnit.MILLISECONDS.toSeconds(gc.clock().wallMillis()),
          gc.settings().get().batchKeys(),
          GarbageSweep.MAX_BATCH_BYTES,
          MAX_BATCH_SCANNED);
    }

    private void write(GarbageSweep.Batch batch, long term) {
      hasDeleted = true;
      CompletableFuture<Applied> applied =
          raftKv
              .propose(
                  RegionContext.of(region.context()).withTerm(term),
                  WriteBatchData.of(batch.modifies()).withDiskFull(DiskFull.ALMOST_FULL))
              .toCompletableFuture();
      Async.whenComplete(
          applied,
          (result, failure) ->
              gc.remover()
                  .after(
                      0,
                      () -> {
                        if (failure == null) {
                          metrics.removedRecords.add(batch.removed());
                          advance(batch);
                        } else {
                          fail(failure);
                        }
                      }));
    }

    private void advance(GarbageSweep.Batch batch) {
      from = batch.next();
      if (gc.closed().getAsBoolean()) {
        nextRegion(remaining);
      } else if (from != null) {
        takeSnapshot();
      } else {
        finish();
      }
    }

    private void finish() {
      metrics.processed.add(1);
      tasks.seconds().observeNanos(gc.clock().monotonicNanos() - startedNanos);
      lastSweeps.put(
          region.id(), new SweepResult(safePoint, hasDeleted ? -1 : firstVersion, nextGarbageTs));
      nextRegion(remaining);
    }

    private void fail(Throwable failure) {
      tasks.failures().increment();
      Throwable cause = Async.unwrap(failure);
      if (cause instanceof RegionErrorException) {
        LOG.atDebug()
            .addKeyValue("region_id", region.id())
            .log("GC deferred: {}", cause.getMessage());
      } else {
        LOG.atWarn()
            .addKeyValue("region_id", region.id())
            .setCause(cause)
            .log("GC failed, will retry");
      }
      nextRegion(remaining);
    }
  }
}
