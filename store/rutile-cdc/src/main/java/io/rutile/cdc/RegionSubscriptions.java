package io.rutile.cdc;

import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.region.Modify;
import io.rutile.region.observe.AppliedBatch;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The subscriptions of one region. A region has a few changefeeds, which get every applied entry,
 * but it can have thousands of narrow watches, which get only the entries that touch their keys.
 * Immutable.
 */
final class RegionSubscriptions {
  static final RegionSubscriptions NONE = new RegionSubscriptions(List.of());

  private final List<Subscription> all;
  private final List<Subscription> changefeeds;
  private final RangeIndex<Subscription> watches;

  private RegionSubscriptions(List<Subscription> all) {
    this.all = all;
    this.changefeeds = all.stream().filter(subscription -> !subscription.isWatch()).toList();
    this.watches =
        new RangeIndex<>(all.stream().filter(Subscription::isWatch).toList(), Subscription::range);
  }

  RegionSubscriptions with(Subscription added) {
    return new RegionSubscriptions(Stream.concat(all.stream(), Stream.of(added)).toList());
  }

  RegionSubscriptions without(Subscription removed) {
    return new RegionSubscriptions(all.stream().filter(kept -> kept != removed).toList());
  }

  List<Subscription> all() {
    return all;
  }

  boolean hasChangefeeds() {
    return !changefeeds.isEmpty();
  }

  void onApplied(AppliedBatch batch) {
    for (Subscription changefeed : changefeeds) {
      changefeed.onApplied(batch);
    }
    if (watches.isEmpty()) {
      return;
    }
    touchedWatches(batch)
        .forEach((watch, timestamp) -> {
          watch.onApplied(batch);
          if (timestamp != 0) {
            watch.onLockReleased(timestamp);
          }
        });
  }

  /** Each with the highest timestamp of its commit and rollback records, or 0 for only locks. */
  private Map<Subscription, Long> touchedWatches(AppliedBatch batch) {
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
