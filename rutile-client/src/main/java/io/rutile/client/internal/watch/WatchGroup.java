package io.rutile.client.internal.watch;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/** The watches of one client, and the memory limit that they share. Owned by the watch thread. */
final class WatchGroup {
  private final Feeds feeds;
  private final Executor thread;
  private final long limitBytes;
  private final AtomicLong usedBytes = new AtomicLong();
  private final Set<RangeWatch> watches = new LinkedHashSet<>();
  private long lastRequestId;

  WatchGroup(Feeds feeds, Executor thread, long limitBytes) {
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

  void add(RangeWatch watch) {
    watches.add(watch);
    watch.start();
  }

  void remove(RangeWatch watch) {
    watches.remove(watch);
    watch.stop();
  }

  void tick() {
    watches.forEach(RangeWatch::tick);
  }

  /** The watch that holds the most pays, not the one whose rows came last. */
  void enforceLimit() {
    while (usedBytes.get() > limitBytes) {
      Optional<RangeWatch> largest =
          watches.stream().max(Comparator.comparingLong(RangeWatch::sheddableBytes));
      if (largest.isEmpty() || largest.get().sheddableBytes() <= 0) {
        return;
      }
      largest.get().shed();
    }
  }

  void failAll(RuntimeException failure) {
    watches.forEach(watch -> watch.fail(failure));
  }
}
