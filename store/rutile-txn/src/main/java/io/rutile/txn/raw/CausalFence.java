package io.rutile.txn.raw;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Keeps causal timestamps above two things that the cache of this store knows nothing of.
 *
 * <p>One is what other stores have stamped: an earlier leader of a region, or the leader of a
 * region that it has taken in. So the first write in each term and each range of a region drops the
 * cache.
 *
 * <p>The other is what change feeds were told is resolved. To resolve drops the cache as well, and
 * writes that are under way hold the resolved timestamp where it was when they began.
 *
 * <p>Safe for use by any thread.
 */
final class CausalFence {
  private record Reign(long term, long rangeVersion) {}

  private final CausalTimestamps timestamps;
  private final Map<Long, Reign> reignOfRegion = new ConcurrentHashMap<>();

  /** How many writes are under way, by the floor at their beginning. Guarded by this. */
  private final TreeMap<Long, Integer> open = new TreeMap<>();

  /** All timestamps that are asked for from now on lie above it. Guarded by this. */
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
    Reign reign = new Reign(term, rangeVersion);
    if (!reign.equals(reignOfRegion.get(regionId))) {
      timestamps.flush();
      reignOfRegion.put(regionId, reign);
    }
    return timestamps.next();
  }

  /** Begins a write that will ask for a timestamp; it is under way until its stage completes. */
  <R> CompletionStage<R> track(Supplier<CompletionStage<R>> write) {
    long began = begin();
    try {
      return write.get().whenComplete((response, failure) -> end(began));
    } catch (RuntimeException | Error e) {
      end(began);
      throw e;
    }
  }

  private synchronized long begin() {
    open.merge(floor, 1, Integer::sum);
    return floor;
  }

  private synchronized void end(long began) {
    open.computeIfPresent(began, (any, writes) -> writes == 1 ? null : writes - 1);
  }

  /**
   * A timestamp at or below which no version can still be written, at most {@code wanted}.
   *
   * @param wanted no later than one that the oracle has given out
   */
  synchronized long resolve(long wanted) {
    if (wanted > floor) {
      timestamps.flush();
      floor = wanted;
    }
    return open.isEmpty() ? wanted : Math.min(wanted, open.firstKey());
  }
}
