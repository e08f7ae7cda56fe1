package io.rutile.pd.schedule.hot;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Buckets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks the hot degree of region buckets. Each report raises or lowers a bucket's degree by one.
 * Bucket boundaries change, so a new bucket inherits its degree from the old ones that it overlaps:
 * from the hottest if any was hot, and otherwise from the coldest.
 *
 * <p>Owned by: the cluster loop.
 */
public final class HotBuckets {
  static final int MAX_DEGREE = 20;

  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** The period assumed for a report that has none. */
  private static final long DEFAULT_PERIOD_MILLIS = 10_000;

  /** The latest bucket for every key, by start key. They do not overlap. */
  private final TreeMap<byte[], HotBucket> byKey = new TreeMap<>(Bytes.ORDER);

  /** Each region's last report, unless a later report overlaps it. */
  private final Map<Long, List<HotBucket>> byRegion = new HashMap<>();

  /** Records a region's bucket report, unless its boundaries are out of order. */
  public void report(Buckets buckets) {
    if (!isOrdered(buckets.getKeysList())) {
      return;
    }
    List<HotBucket> reported = new ArrayList<>();
    for (int i = 0; i + 1 < buckets.getKeysCount(); i++) {
      HotBucket bucket = bucket(buckets, i);
      int degree = inheritedDegree(bucket);
      int changed = bucket.isHot() ? degree + 1 : degree - 1;
      reported.add(bucket.withDegree(Math.clamp(changed, -MAX_DEGREE, MAX_DEGREE)));
    }
    clear(reported.getFirst().startKey(), reported.getLast().endKey());
    reported.forEach(bucket -> byKey.put(bucket.startKey(), bucket));
    byRegion.put(buckets.getRegionId(), reported);
  }

  private static boolean isOrdered(List<ByteString> keys) {
    for (int i = 1; i < keys.size(); i++) {
      boolean unbounded = i == keys.size() - 1 && keys.get(i).isEmpty();
      if (!unbounded && KEY_ORDER.compare(keys.get(i - 1), keys.get(i)) >= 0) {
        return false;
      }
    }
    return keys.size() > 1;
  }

  private static HotBucket bucket(Buckets buckets, int index) {
    var stats = buckets.getStats();
    long millis = buckets.getPeriodInMs() <= 0 ? DEFAULT_PERIOD_MILLIS : buckets.getPeriodInMs();
    return new HotBucket(
        buckets.getRegionId(),
        buckets.getKeys(index).toByteArray(),
        buckets.getKeys(index + 1).toByteArray(),
        0,
        perSecond(stats.getReadBytesList(), index, millis),
        perSecond(stats.getReadKeysList(), index, millis),
        perSecond(stats.getWriteBytesList(), index, millis),
        perSecond(stats.getWriteKeysList(), index, millis));
  }

  private static long perSecond(List<Long> totals, int index, long millis) {
    return index < totals.size() ? totals.get(index) * 1000 / millis : 0;
  }

  private int inheritedDegree(HotBucket bucket) {
    int degree = 0;
    for (HotBucket old : overlapping(bucket.startKey(), bucket.endKey())) {
      boolean hotter = old.degree() > 0 && old.degree() > degree;
      boolean colder = old.degree() < degree && degree <= 0;
      degree = hotter || colder ? old.degree() : degree;
    }
    return degree;
  }

  private List<HotBucket> overlapping(byte[] start, byte[] end) {
    byte[] before = byKey.floorKey(start);
    List<HotBucket> found = new ArrayList<>();
    for (HotBucket old : byKey.tailMap(before == null ? start : before, true).values()) {
      if (end.length > 0 && Bytes.compare(old.startKey(), end) >= 0) {
        break;
      }
      if (old.endKey().length == 0 || Bytes.compare(old.endKey(), start) > 0) {
        found.add(old);
      }
    }
    return found;
  }

  /**
   * Removes the range's buckets. A region that had buckets there loses its last report, whose
   * bounds are now stale.
   */
  private void clear(byte[] start, byte[] end) {
    for (HotBucket old : overlapping(start, end)) {
      byRegion.remove(old.regionId());
      byKey.remove(old.startKey());
      if (Bytes.compare(old.startKey(), start) < 0) {
        byKey.put(old.startKey(), old.withRange(old.startKey(), start));
      }
      boolean extendsPastEnd = old.endKey().length == 0 || Bytes.compare(old.endKey(), end) > 0;
      if (end.length > 0 && extendsPastEnd) {
        byKey.put(end, old.withRange(end, old.endKey()));
      }
    }
  }

  /**
   * Returns the buckets with at least this hot degree, keyed by region ID.
   *
   * @param regionIds the regions to include, or empty for all
   */
  public Map<Long, List<HotBucket>> withMinDegree(long degree, Collection<Long> regionIds) {
    Map<Long, List<HotBucket>> found = new TreeMap<>();
    for (long region : regionIds.isEmpty() ? byRegion.keySet() : regionIds) {
      List<HotBucket> hot =
          byRegion.getOrDefault(region, List.of()).stream()
              .filter(bucket -> bucket.degree() >= degree)
              .toList();
      if (!hot.isEmpty()) {
        found.put(region, hot);
      }
    }
    return found;
  }
}
