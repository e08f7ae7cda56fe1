package io.rutile.cdc;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.region.Modify;
import io.rutile.region.observe.AppliedBatch;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of one region. A region has a few TiCDC changefeeds, which get every applied
 * entry. It can also have thousands of watches (the Java client's subscriptions to narrow key
 * ranges), which get only the entries that touch their keys.
 *
 * <p>A split can add and remove thousands of watches. So adding or removing a subscription only
 * invalidates the index, and the next reader rebuilds it. Thread-safe; the monitor is never held
 * while notifying a subscription.
 */
final class RegionSubscriptions {
  private record Index(List<Subscription> changefeeds, RangeIndex<Subscription> watches) {}

  private final Set<Subscription> all = new LinkedHashSet<>();
  private final AtomicInteger changefeedCount = new AtomicInteger();
  private volatile @Nullable Index index;

  synchronized void add(Subscription subscription) {
    if (all.add(subscription) && !subscription.isWatch()) {
      changefeedCount.incrementAndGet();
    }
    index = null;
  }

  synchronized void remove(Subscription subscription) {
    if (all.remove(subscription) && !subscription.isWatch()) {
      changefeedCount.decrementAndGet();
    }
    index = null;
  }

  synchronized boolean isEmpty() {
    return all.isEmpty();
  }

  synchronized List<Subscription> all() {
    return List.copyOf(all);
  }

  boolean hasChangefeeds() {
    return changefeedCount.get() > 0;
  }

  private Index index() {
    Index current = index;
    return current == null ? rebuildIndex() : current;
  }

  private synchronized Index rebuildIndex() {
    Index rebuilt =
        new Index(
            all.stream().filter(subscription -> !subscription.isWatch()).toList(),
            new RangeIndex<>(
                all.stream().filter(Subscription::isWatch).toList(), Subscription::range));
    index = rebuilt;
    return rebuilt;
  }

  long watchResolvedTs(byte[] encodedKey) {
    long[] highest = {0};
    index()
        .watches()
        .forEachContaining(
            encodedKey, watch -> highest[0] = Math.max(highest[0], watch.resolvedTs()));
    return highest[0];
  }

  long rawResolvedTs(byte[] encodedKey) {
    long highest = 0;
    for (Subscription feed : index().changefeeds()) {
      if (feed.decoder() instanceof RawRowDecoder raw && raw.covers(encodedKey)) {
        highest = Math.max(highest, feed.resolvedTs());
      }
    }
    return highest;
  }

  void onApplied(AppliedBatch batch) {
    Index current = index();
    for (Subscription changefeed : current.changefeeds()) {
      changefeed.onApplied(batch);
    }
    if (current.watches().isEmpty()) {
      return;
    }
    touchedWatches(current.watches(), batch)
        .forEach((watch, timestamp) -> {
          watch.onApplied(batch);
          if (timestamp != 0) {
            watch.onLockReleased(timestamp);
          }
        });
  }

  /**
   * Returns the watches whose keys the entry writes, each with the highest timestamp of its commit
   * and rollback records, or 0 if it has only locks.
   */
  private static Map<Subscription, Long> touchedWatches(
      RangeIndex<Subscription> watches, AppliedBatch batch) {
    Map<Subscription, Long> touched = new LinkedHashMap<>();
    for (Modify modify : batch.modifies()) {
      if (!(modify instanceof Modify.Put put)) {
        continue;
      }
      if (put.cf() == Cf.LOCK) {
        watches.forEachContaining(put.key(), watch -> touched.putIfAbsent(watch, 0L));
      } else if (put.cf() == Cf.WRITE && put.key().length > KeyCodec.TIMESTAMP_LENGTH) {
        long timestamp = KeyCodec.timestamp(put.key());
        watches.forEachContaining(
            KeyCodec.truncateTimestamp(put.key()),
            watch -> touched.merge(watch, timestamp, Math::max));
      }
    }
    return touched;
  }
}
