package io.rutile.txn.raw;

import io.rutile.base.error.Async;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.gc.GarbageSweep;
import io.rutile.txn.gc.GcJob;
import io.rutile.txn.gc.GcRuntime;
import io.rutile.txn.gc.SafePoints;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes expired raw keys in API V2, where a cluster without TiDB has no GC safe point by default.
 * A pass runs {@link ExpiredVersionSweep}, through a {@link RawCollector}, on the regions that have
 * changed or have expired keys. It keeps every version at or above the oldest GC barrier (service
 * safe point), which is how backups and changefeeds protect the versions that they need.
 *
 * <p>The pause after a pass grows with the number of versions that it read, so a small store frees
 * space within minutes, and a large store is not scanned all the time.
 *
 * <p>Owned by the GC thread.
 */
public final class RawExpiry implements GcJob {
  private static final Logger LOG = LoggerFactory.getLogger(RawExpiry.class);
  private static final long MIN_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long PAUSE_NANOS_PER_VERSION = TimeUnit.MICROSECONDS.toNanos(100);

  /**
   * The limits on what a pass removes, and on how often it runs.
   *
   * @param barriers supplies, for the cluster and for each keyspace, the newest timestamp that no
   *     GC barrier protects
   * @param resolved supplies a recent timestamp at or below which this store will write no raw
   *     version
   * @param maxPause the longest pause between two passes
   */
  public record Limits(
      SafePoints.Source barriers,
      Supplier<CompletionStage<Long>> resolved,
      Supplier<Duration> maxPause) {}

  private final GcRuntime gc;
  private final Limits limits;
  private final RawCollector collector;
  private final GarbageSweep expiredSweep = new ExpiredVersionSweep();
  private long lastPassNanos;
  private long scanned;

  public RawExpiry(GcRuntime gc, RaftKv raftKv, RawCollector.LeaderRegions regions, Limits limits) {
    this.gc = gc;
    this.limits = limits;
    this.collector = new RawCollector(gc, raftKv, regions, this::sweep, "raw_expiry");
    this.lastPassNanos = gc.clock().monotonicNanos();
  }

  @Override
  public void runRound(SafePoints safePoints, Runnable done) {
    // Request the resolved ts in every GC round, even if no pass is due, because a write in flight
    // keeps it at its previous value.
    Async.whenComplete(
        limits.resolved().get(),
        (resolved, failure) ->
            gc.remover().after(0, resolved == null ? done : () -> runPassIfDue(resolved, done)));
  }

  /**
   * Runs a pass if the pause has ended. The barriers are read after the resolved ts, so any barrier
   * that this pass misses was set after every removable version was written.
   */
  private void runPassIfDue(long resolved, Runnable done) {
    long pauseNanos =
        Math.min(
            limits.maxPause().get().toNanos(),
            Math.max(MIN_PAUSE_NANOS, scanned * PAUSE_NANOS_PER_VERSION));
    if (gc.stopped().getAsBoolean() || gc.clock().monotonicNanos() - lastPassNanos < pauseNanos) {
      done.run();
      return;
    }
    Async.whenComplete(
        limits.barriers().newest(),
        (unprotected, failure) -> {
          if (unprotected == null) {
            LOG.debug("failed to get the GC barriers from PD", failure);
          }
          gc.remover()
              .after(
                  0,
                  unprotected == null ? done : () -> runPass(capAt(unprotected, resolved), done));
        });
  }

  private void runPass(SafePoints safePoints, Runnable done) {
    scanned = 0;
    collector.runRound(
        safePoints,
        () -> {
          lastPassNanos = gc.clock().monotonicNanos();
          done.run();
        });
  }

  private GarbageSweep.Batch sweep(
      RegionSnapshot snapshot, byte[] from, GarbageSweep.Params params) {
    GarbageSweep.Batch batch = expiredSweep.next(snapshot, from, params);
    scanned += batch.scanned();
    return batch;
  }

  private static SafePoints capAt(SafePoints points, long ts) {
    Map<Integer, Long> keyspaces = new HashMap<>(points.keyspaces());
    keyspaces.replaceAll((_, safePoint) -> minTs(safePoint, ts));
    return new SafePoints(minTs(points.cluster(), ts), keyspaces);
  }

  private static long minTs(long a, long b) {
    return Long.compareUnsigned(a, b) < 0 ? a : b;
  }
}
