package io.rutile.txn.raw;

/**
 * A visible stored value.
 *
 * @param value the user's bytes
 * @param expireSeconds Unix time at which it expires, 0 for never
 */
public record RawValue(byte[] value, long expireSeconds) {
  /** Returns the remaining TTL in seconds, or 0 if the value does not expire. */
  long ttl(long nowSeconds) {
    return expireSeconds == 0 ? 0 : expireSeconds - nowSeconds;
  }
}
