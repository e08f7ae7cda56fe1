package io.rutile.txn.raw;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.Modify;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes RawKV entries in their stored format, for backup, restore and import.
 * Immutable.
 *
 * @param version the API version of the store
 */
public record RawEntries(APIVersion version) {
  public boolean ttlSupported() {
    return RawFormat.of(version).ttlSupported();
  }

  /**
   * @param ttlSeconds 0 for an entry that does not expire
   * @param timestamp the entry's version, in API V2
   */
  public Modify.Put put(
      byte[] userKey, byte[] value, long ttlSeconds, long nowSeconds, long timestamp) {
    RawFormat format = RawFormat.of(version);
    long expiry = RawFormat.expireSeconds(ttlSeconds, nowSeconds);
    return (Modify.Put)
        format.put(Cf.DEFAULT, userKey, value, expiry, format.isVersioned() ? timestamp : 0);
  }

  /** The column family that a request's {@code cf} refers to. */
  public Cf resolveCf(String name) {
    return RawFormat.of(version).resolveCf(name);
  }

  /** Encodes a user key in the form of region bounds. */
  public byte[] encodedKey(byte[] userKey) {
    return RawFormat.of(version).encodeKey(userKey);
  }

  public byte[] userKey(byte[] encodedKey) {
    return RawFormat.of(version).decodeKey(encodedKey);
  }

  /** The encoded key inside an engine key. */
  public byte[] encodedKeyOf(byte[] engineKey) {
    return RawFormat.of(version).encodedKeyOf(engineKey);
  }

  /** The user's value; null if the entry is deleted or expired. */
  public byte @Nullable [] visibleValue(byte[] stored, long nowSeconds) {
    RawValue value = RawFormat.of(version).visibleValue(stored, nowSeconds);
    return value == null ? null : value.value();
  }

  /** The value that was put, even if it has expired; null for a deletion. */
  public @Nullable RawValue decodeIgnoringTtl(byte[] stored) {
    return RawFormat.of(version).visibleValue(stored, 0);
  }

  /** Converts a visible stored value to the API V2 format. */
  public byte[] valueForV2(byte[] stored, long nowSeconds) {
    RawValue value = RawFormat.of(version).visibleValue(stored, nowSeconds);
    if (value == null) {
      throw new IllegalArgumentException("the value is not visible");
    }
    Modify.Put put =
        (Modify.Put)
            RawFormatV2.INSTANCE.put(
                Cf.DEFAULT, Bytes.EMPTY, value.value(), value.expireSeconds(), 0);
    return put.value();
  }
}
