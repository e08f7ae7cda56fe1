package io.rutile.client.internal.watch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/** The watches of one client, and the memory limit that they share. Owned by the watch thread. */
public final class WatchGroup {
  /**
   * Limits lock resolution, because an overloaded store stalls all of its watches and must not get
   * much additional load.
   */
  private static final int MAX_LOCK_RESOLUTIONS_PER_TICK = 32;

  private final Feeds feeds;
  private final Executor thread;
  private final long limitBytes;
  private final AtomicLong usedBytes = new AtomicLong();
  private final Set<RangeWatch> watches = new LinkedHashSet<>();
  private long lastRequestId;

  public WatchGroup(Feeds feeds, Executor thread, long limitBytes) {
    this.feeds = feeds;
    this.thread = thread;
    this.limitBytes = limitBytes;
  }

  Feeds feeds() {
    return feeds;
  }

  Executor thread() {
    return thread;
  }

  AtomicLong usedBytes() {
    return usedBytes;
  }

  long nextRequestId() {
    return ++lastRequestId;
  }

  public void add(RangeWatch watch) {
    watches.add(watch);
    watch.start();
  }

  public void remove(RangeWatch watch) {
    watches.remove(watch);
    watch.stop();
  }

  public void tick() {
    List<Subscription> stalled = new ArrayList<>();
    watches.forEach(watch -> stalled.addAll(watch.tick()));
    stalled.removeIf(subscription -> subscription.overdueTicks() < 0);
    stalled.sort(Comparator.comparingInt(Subscription::overdueTicks).reversed());
    stalled.stream()
        .limit(MAX_LOCK_RESOLUTIONS_PER_TICK)
        .forEach(Subscription::resolveAbandonedLocks);
  }

  /** Frees memory until usage is within the limit, always from the watch that can free the most. */
  void enforceLimit() {
    while (usedBytes.get() > limitBytes) {
      Optional<RangeWatch> largest =
          watches.stream().max(Comparator.comparingLong(RangeWatch::evictableBytes));
      if (largest.isEmpty() || largest.get().evictableBytes() <= 0) {
        return;
      }
      largest.get().evict();
    }
  }

  void failAll(RuntimeException failure) {
    watches.forEach(watch -> watch.fail(failure));
  }
}
