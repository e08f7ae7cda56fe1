package io.rutile.pd.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.schedule.AdminOperators;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.proto.pdpb.OperatorStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/**
 * Splits regions at given keys. It starts one operator for each region that contains any of them,
 * then polls the region map until the new regions appear. It blocks for about a minute per attempt
 * at most, so call it on a virtual thread.
 */
public final class RegionSplitter {
  private static final long ATTEMPT_TIMEOUT_NANOS = 60_000_000_000L;
  private static final long CONF_CHANGE_TIMEOUT_NANOS = 10_000_000_000L;
  private static final long POLL_NANOS = 100_000_000L;

  private final Clock clock;
  private final Cluster cluster;

  RegionSplitter(Clock clock, Cluster cluster) {
    this.clock = clock;
    this.cluster = cluster;
  }

  /**
   * The result of a split request.
   *
   * @param finishedPercentage the percentage of keys that are now boundaries; 0 if there are no
   *     keys
   * @param regionIds the regions that start at one of the keys
   */
  public record Outcome(int finishedPercentage, List<Long> regionIds) {}

  /** Splits at the keys, with up to {@code retries} retries for regions that cannot split yet. */
  public Outcome split(Collection<byte[]> keys, long retries) {
    TreeSet<byte[]> splitKeys = new TreeSet<>(Bytes.ORDER);
    splitKeys.addAll(keys);
    TreeSet<byte[]> pendingKeys = new TreeSet<>(splitKeys);
    int attempts = Attempts.forRetries(retries);
    for (int attempt = 0; attempt < attempts; attempt++) {
      attempt(pendingKeys);
      if (pendingKeys.isEmpty()) {
        break;
      }
      if (attempt + 1 < attempts) {
        Attempts.pauseAfter(attempt);
      }
    }
    int percentage =
        splitKeys.isEmpty() ? 0 : (splitKeys.size() - pendingKeys.size()) * 100 / splitKeys.size();
    return new Outcome(percentage, regionIdsStartingAt(splitKeys));
  }

  /**
   * Splits at the keys, and removes those that have become boundaries. A membership change refuses
   * or cancels a split, but is brief and routine, so it does not use up the caller's retries.
   */
  private void attempt(TreeSet<byte[]> pendingKeys) {
    long deadline = clock.monotonicNanos() + CONF_CHANGE_TIMEOUT_NANOS;
    while (true) {
      RegionTree before = regions();
      await(start(pendingKeys), pendingKeys);
      if (clock.monotonicNanos() - deadline >= 0
          || pendingKeys.stream().noneMatch(key -> hasConfChange(before, key))) {
        return;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /** Whether the key's region has been changing its membership at or since {@code before}. */
  private boolean hasConfChange(RegionTree before, byte[] key) {
    RegionInfo old = before.find(key);
    RegionInfo current = regions().find(key);
    return old != null
        && current != null
        && (old.inJointState()
            || old.learners().stream().anyMatch(learner -> old.isPending(learner.getId()))
            || current.epoch().getConfVer() != old.epoch().getConfVer());
  }

  private RegionTree regions() {
    return cluster.image().regions().tree();
  }

  private boolean isBoundary(byte[] key) {
    RegionInfo region = regions().find(key);
    return region != null && Bytes.compare(region.startKey(), key) == 0;
  }

  private List<Long> regionIdsStartingAt(Collection<byte[]> keys) {
    List<Long> ids = new ArrayList<>();
    for (byte[] key : keys) {
      RegionInfo region = regions().find(key);
      if (region != null && Bytes.compare(region.startKey(), key) == 0) {
        ids.add(region.id());
      }
    }
    return ids;
  }

  /** Starts an operator for each region that can split, and returns their split keys by region. */
  private Map<Long, TreeSet<byte[]>> start(TreeSet<byte[]> pendingKeys) {
    Map<Long, TreeSet<byte[]>> byRegion = new LinkedHashMap<>();
    pendingKeys.removeIf(this::isBoundary);
    for (byte[] key : pendingKeys) {
      RegionInfo region = regions().find(key);
      if (region != null && region.leader() != null && region.isHealthy()) {
        byRegion.computeIfAbsent(region.id(), id -> new TreeSet<>(Bytes.ORDER)).add(key);
      }
    }
    Map<Long, TreeSet<byte[]>> started = new TreeMap<>();
    byRegion.forEach((id, keys) -> {
      AdminOperators.Request request = new AdminOperators.Split(id, "usekey", List.copyOf(keys));
      if (cluster.submit(request).isEmpty()) {
        started.put(id, keys);
      }
    });
    return started;
  }

  /** Waits for each split to finish or fail, and removes finished keys from {@code pendingKeys}. */
  private void await(Map<Long, TreeSet<byte[]>> started, TreeSet<byte[]> pendingKeys) {
    long deadline = clock.monotonicNanos() + ATTEMPT_TIMEOUT_NANOS;
    while (!started.isEmpty() && clock.monotonicNanos() - deadline < 0) {
      started.values().forEach(keys -> keys.removeIf(this::isBoundary));
      started.values().removeIf(Collection::isEmpty);
      started.keySet().removeIf(this::hasFailed);
      if (!started.isEmpty()) {
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    pendingKeys.removeIf(this::isBoundary);
  }

  private boolean hasFailed(long regionId) {
    return cluster.schedule(coordinator -> {
      Operator operator = coordinator.operators().latest(regionId);
      return operator == null
          || (!operator.isRunning() && operator.status() != OperatorStatus.SUCCESS);
    });
  }
}
