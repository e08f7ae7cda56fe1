package io.rutile.pd.cluster;

import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.schedule.AdminOperators;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Scatters a batch of regions, retrying those that cannot be scattered yet. It blocks, so call it
 * on a virtual thread.
 */
public final class BatchScatterer {
  /**
   * The memory for a region's ID and failure reason, which may be held for minutes during retries.
   */
  private static final long REGION_BYTES = 192;

  private static final MemoryQuota IN_FLIGHT = new MemoryQuota(Share.REQUESTS.bytes() / 4);

  private final Cluster cluster;

  BatchScatterer(Cluster cluster) {
    this.cluster = cluster;
  }

  /**
   * The result of a scatter request.
   *
   * @param regionCount the number of regions to scatter
   * @param failures the reason for each region that failed
   */
  public record Outcome(int regionCount, Map<Long, String> failures) {
    /** The percentage of regions being scattered or needing no move; 100 if there are none. */
    public int finishedPercentage() {
      return regionCount == 0 ? 100 : (regionCount - failures.size()) * 100 / regionCount;
    }

    public List<Long> failedIds() {
      return List.copyOf(failures.keySet());
    }
  }

  /**
   * Scatters the given regions.
   *
   * @param group the scatter group, whose regions are spread evenly across stores
   * @param retries the number of retries for regions that cannot be scattered yet
   * @param skipStoreLimit whether stores may gain peers beyond their limit
   */
  public Outcome scatter(
      Collection<Long> regionIds, String group, long retries, boolean skipStoreLimit) {
    long bytes = Math.min(REGION_BYTES * regionIds.size(), IN_FLIGHT.limitBytes() / 2);
    if (!IN_FLIGHT.tryAcquire(bytes)) {
      throw ClusterException.unknown("too many regions are being scattered; retry later");
    }
    try {
      return run(regionIds, group, retries, skipStoreLimit);
    } finally {
      IN_FLIGHT.release(bytes);
    }
  }

  private Outcome run(
      Collection<Long> regionIds, String group, long retries, boolean skipStoreLimit) {
    Set<Long> pending = new LinkedHashSet<>(regionIds);
    int regionCount = pending.size();
    Map<Long, String> failures = new LinkedHashMap<>();
    int attempts = Attempts.forRetries(retries);
    for (int attempt = 0; attempt < attempts && !pending.isEmpty(); attempt++) {
      if (attempt > 0) {
        Attempts.pauseAfter(attempt - 1);
      }
      failures.clear();
      for (long id : pending) {
        cluster
            .submit(new AdminOperators.Scatter(id, group, skipStoreLimit))
            .ifPresent(reason -> failures.put(id, reason));
      }
      pending.retainAll(failures.keySet());
    }
    return new Outcome(regionCount, failures);
  }
}
