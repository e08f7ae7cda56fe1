package io.rutile.pd.schedule.operator;

import io.rutile.pd.core.StoreInfo;
import java.util.HashMap;
import java.util.Map;

/**
 * How many peers a store may gain and lose in a minute, so that moves come one after the other and
 * leave room for what clients do. Each store and direction has a bucket of tokens that fills at the
 * rate and holds what one region costs, or one second's worth if that is more. A small region costs
 * less and an empty one nothing, but none is begun before the bucket is full enough for any.
 *
 * <p>Owned by: the cluster loop.
 */
final class StoreLimits {
  private static final double COST = 1000;
  private static final double SMALL_COST = 200;

  /** A region up to this size is a small one. */
  static final long SMALL_REGION_MIB = 20;

  private static final long EMPTY_REGION_MIB = 1;
  private static final double SECONDS_PER_MINUTE = 60;
  private static final double NANOS_PER_SECOND = 1e9;

  private record Key(long store, boolean gains) {}

  private static final class Bucket {
    private double tokens;
    private long filledNanos;
  }

  private final Map<Key, Bucket> buckets = new HashMap<>();

  private static double rate(StoreInfo store, boolean gains) {
    return gains ? store.settings().addPeerPerMinute() : store.settings().removePeerPerMinute();
  }

  /** Whether the store can gain, or lose, one more now. */
  boolean isAvailable(StoreInfo store, boolean gains, long nowNanos) {
    return fill(store, gains, nowNanos).tokens >= COST;
  }

  /** Whether a region of that size can come, or go, now. */
  boolean allows(StoreInfo store, boolean gains, long sizeMib, long nowNanos) {
    return fill(store, gains, nowNanos).tokens >= cost(sizeMib);
  }

  void take(StoreInfo store, boolean gains, long sizeMib, long nowNanos) {
    fill(store, gains, nowNanos).tokens -= cost(sizeMib);
  }

  private static double cost(long sizeMib) {
    return sizeMib <= EMPTY_REGION_MIB ? 0 : sizeMib <= SMALL_REGION_MIB ? SMALL_COST : COST;
  }

  private Bucket fill(StoreInfo store, boolean gains, long nowNanos) {
    double perSecond = rate(store, gains) / SECONDS_PER_MINUTE * COST;
    double capacity = Math.max(COST, perSecond);
    Bucket bucket =
        buckets.computeIfAbsent(
            new Key(store.id(), gains),
            key -> {
              Bucket fresh = new Bucket();
              fresh.tokens = capacity;
              fresh.filledNanos = nowNanos;
              return fresh;
            });
    double added = (nowNanos - bucket.filledNanos) / NANOS_PER_SECOND * perSecond;
    bucket.tokens = Math.min(capacity, bucket.tokens + added);
    bucket.filledNanos = nowNanos;
    return bucket;
  }
}
