package io.rutile.txn.raw;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Keeps the causal timestamps of API V2 raw writes above two bounds. The store caches a batch of
 * timestamps from the TSO, which may be below either bound.
 *
 * <p>The first bound is the timestamps that other stores have used, as an earlier leader of a
 * region or as the leader of a merge source. So the first write in each term and epoch version of a
 * region flushes the cached batch.
 *
 * <p>The second bound is the resolved ts reported to CDC. Advancing the resolved ts flushes the
 * cached batch too, and a write in flight keeps the resolved ts at the value that it had when the
 * write began.
 *
 * <p>Thread-safe.
 */
final class CausalFence {
  private record Leadership(long term, long rangeVersion) {}

  private final CausalTimestamps timestamps;
  private final Map<Long, Leadership> leadershipByRegion = new ConcurrentHashMap<>();

  /**
   * The number of writes in flight, keyed by the value of {@code floor} when they began. Guarded by
   * this.
   */
  private final TreeMap<Long, Integer> inFlight = new TreeMap<>();

  /** All timestamps requested from now on are above this. Guarded by this. */
  private long floor;

  CausalFence(CausalTimestamps timestamps) {
    this.timestamps = timestamps;
  }

  /**
   * A timestamp above that of every version in the region.
   *
   * @param rangeVersion the version of the region's epoch
   */
  CompletionStage<Long> next(long regionId, long term, long rangeVersion) {
    Leadership leadership = new Leadership(term, rangeVersion);
    if (!leadership.equals(leadershipByRegion.get(regionId))) {
      timestamps.flush();
      leadershipByRegion.put(regionId, leadership);
    }
    return timestamps.next();
  }

  /** Runs a write that will request a timestamp, counting it as in flight until it completes. */
  <R> CompletionStage<R> track(Supplier<CompletionStage<R>> write) {
    long startFloor = begin();
    try {
      return write.get().whenComplete((response, failure) -> end(startFloor));
    } catch (RuntimeException | Error e) {
      end(startFloor);
      throw e;
    }
  }

  private synchronized long begin() {
    inFlight.merge(floor, 1, Integer::sum);
    return floor;
  }

  private synchronized void end(long startFloor) {
    inFlight.computeIfPresent(startFloor, (key, writes) -> writes == 1 ? null : writes - 1);
  }

  /**
   * Returns a resolved ts of at most {@code target}: no version can still be written at or below
   * it.
   *
   * @param target the target timestamp, which must not be ahead of the TSO
   */
  synchronized long resolve(long target) {
    if (target > floor) {
      timestamps.flush();
      floor = target;
    }
    return inFlight.isEmpty() ? target : Math.min(target, inFlight.firstKey());
  }
}
