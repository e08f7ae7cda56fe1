package io.rutile.txn.raw;

/**
 * A visible stored value.
 *
 * @param value the user's bytes
 * @param expireSeconds Unix time at which it expires, 0 for never
 */
public record RawValue(byte[] value, long expireSeconds) {
  /** Seconds left, 0 for no limit. */
  long ttl(long nowSeconds) {
    return expireSeconds == 0 ? 0 : expireSeconds - nowSeconds;
  }
}
