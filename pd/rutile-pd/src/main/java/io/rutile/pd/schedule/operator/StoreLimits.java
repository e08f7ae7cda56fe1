package io.rutile.pd.schedule.operator;

import io.rutile.base.heartbeat.StoreConstraints;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreSettings;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rate-limits how fast each store gains and loses peers, to leave capacity for clients.
 *
 * <p>An explicit limit counts peers, as in TiKV. Without one, a store moves as many bytes as its
 * snapshot bandwidth allows, and at least TiKV's default number of peers. A store that is down or
 * being removed and has no explicit limit loses peers as fast as the other stores take them.
 *
 * <p>Each store has a token bucket for each direction, in which one token is one full-size region.
 * A bucket holds one token, or about one second's worth if that is more. Moving a small region
 * costs less than a token.
 *
 * <p>Owned by: the cluster loop.
 */
public final class StoreLimits {
  /** The value that TiKV's PD shows for an unlimited store. */
  private static final double UNLIMITED = 1e8;

  private static final double SMALL_COST = 0.2;
  private static final long SMALL_REGION_MIB = 20;
  private static final long EMPTY_REGION_MIB = 1;

  /** Moving even the smallest region takes about as much work as copying this many MiB. */
  private static final double MIN_COST_MIB = 8;

  private static final double MIB = 1 << 20;
  private static final double SECONDS_PER_MINUTE = 60;
  private static final double NANOS_PER_SECOND = 1e9;

  private record Key(long store, boolean isAddPeer) {}

  /** A token bucket, in which one token is one full region. */
  private static final class Bucket {
    private double tokens = Double.MAX_VALUE;
    private long filledNanos;
  }

  private final Map<Key, Bucket> buckets = new HashMap<>();

  StoreLimits() {}

  /** The effective limit, in full regions per minute. */
  public static double perMinute(StoreInfo store, boolean isAddPeer, ClusterImage image) {
    Double explicit = store.settings().limit(isAddPeer);
    if (explicit != null) {
      return explicit;
    }
    if (!isAddPeer && isLeaving(store, image)) {
      return UNLIMITED;
    }
    StoreConstraints constraints = store.constraints();
    if (constraints == null) {
      return StoreSettings.TIKV_LIMIT;
    }
    double mibPerMinute = constraints.snapshotBytesPerSecond() / MIB * SECONDS_PER_MINUTE;
    return Math.clamp(
        mibPerMinute / fullRegionMib(constraints), StoreSettings.TIKV_LIMIT, UNLIMITED);
  }

  private static boolean isLeaving(StoreInfo store, ClusterImage image) {
    return !store.isUp() || image.isDown(store);
  }

  private static double fullRegionMib(StoreConstraints constraints) {
    return Math.max(MIN_COST_MIB, constraints.regionSizes().splitBytes() / MIB);
  }

  /** Whether the store can gain (or lose) a full region now. */
  boolean isAvailable(StoreInfo store, boolean isAddPeer, ClusterImage image) {
    return refill(store, isAddPeer, image).tokens >= 1;
  }

  /** Whether the store can gain (or lose) a region of this size now. */
  boolean allows(StoreInfo store, boolean isAddPeer, long sizeMib, ClusterImage image) {
    return refill(store, isAddPeer, image).tokens
        >= Math.min(1, cost(store, isAddPeer, sizeMib, image));
  }

  void consume(StoreInfo store, boolean isAddPeer, long sizeMib, ClusterImage image) {
    refill(store, isAddPeer, image).tokens -= cost(store, isAddPeer, sizeMib, image);
  }

  private static double cost(StoreInfo store, boolean isAddPeer, long sizeMib, ClusterImage image) {
    if (sizeMib <= EMPTY_REGION_MIB) {
      return 0;
    }
    StoreConstraints constraints = bandwidthConstraints(store, isAddPeer);
    if (constraints != null) {
      return Math.max(MIN_COST_MIB, sizeMib) / fullRegionMib(constraints);
    }
    // Losing a peer is no work for a store that is down.
    return sizeMib <= SMALL_REGION_MIB || (!isAddPeer && image.isDown(store)) ? SMALL_COST : 1;
  }

  private static @Nullable StoreConstraints bandwidthConstraints(
      StoreInfo store, boolean isAddPeer) {
    return store.settings().limit(isAddPeer) == null ? store.constraints() : null;
  }

  private Bucket refill(StoreInfo store, boolean isAddPeer, ClusterImage image) {
    double perSecond = perMinute(store, isAddPeer, image) / SECONDS_PER_MINUTE;
    // An extra second of capacity keeps the bandwidth in use even if the next move is planned
    // slightly late.
    double capacity =
        bandwidthConstraints(store, isAddPeer) == null ? Math.max(1, perSecond) : 1 + perSecond;
    Bucket bucket = buckets.computeIfAbsent(new Key(store.id(), isAddPeer), _ -> new Bucket());
    double seconds = Math.max(0, image.nowNanos() - bucket.filledNanos) / NANOS_PER_SECOND;
    bucket.tokens = Math.min(capacity, bucket.tokens + seconds * perSecond);
    bucket.filledNanos = image.nowNanos();
    return bucket;
  }
}
