package io.rutile.pd.gc;

/**
 * A GC barrier, which keeps the txn safe point from passing {@code ts}.
 *
 * @param expiresAtSeconds the expiry in Unix seconds, or {@link Long#MAX_VALUE} if it never expires
 */
public record GcBarrier(String id, long ts, long expiresAtSeconds) {
  public boolean isExpired(long nowSeconds) {
    return expiresAtSeconds != Long.MAX_VALUE && expiresAtSeconds <= nowSeconds;
  }

  /** The remaining TTL; {@link Long#MAX_VALUE} if the barrier never expires. */
  public long ttlSeconds(long nowSeconds) {
    return expiresAtSeconds == Long.MAX_VALUE
        ? Long.MAX_VALUE
        : Math.max(0, expiresAtSeconds - nowSeconds);
  }
}
