package io.rutile.txn.raw;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.Modify;
import org.jspecify.annotations.Nullable;

/**
 * Raw pairs as the data engine holds them, for those who write whole files of them. Immutable.
 *
 * @param version the API version of the store
 */
public record RawEntries(APIVersion version) {
  public boolean ttlSupported() {
    return RawFormat.of(version).ttlSupported();
  }

  /**
   * @param ttlSeconds 0 for a pair that does not expire
   * @param timestamp the version of the pair, where pairs have versions
   */
  public Modify.Put put(
      byte[] userKey, byte[] value, long ttlSeconds, long nowSeconds, long timestamp) {
    RawFormat format = RawFormat.of(version);
    long expiry = RawFormat.expireSeconds(ttlSeconds, nowSeconds);
    return (Modify.Put)
        format.put(Cf.DEFAULT, userKey, value, expiry, format.versioned() ? timestamp : 0);
  }

  /** The column family that a request's {@code cf} means. */
  public Cf family(String name) {
    return RawFormat.of(version).family(name);
  }

  /** The key as regions are bounded by. */
  public byte[] encodedKey(byte[] userKey) {
    return RawFormat.of(version).encodeKey(userKey);
  }

  /** The user's key out of one as regions are bounded by. */
  public byte[] userKey(byte[] encodedKey) {
    return RawFormat.of(version).decodeKey(encodedKey);
  }

  /** The key as regions are bounded by, out of one of the engine. */
  public byte[] encodedKeyOf(byte[] engineKey) {
    return RawFormat.of(version).encodedKeyOf(engineKey);
  }

  /** The user's bytes of a stored value; null when it is deleted or expired. */
  public byte @Nullable [] visible(byte[] stored, long nowSeconds) {
    RawValue value = RawFormat.of(version).visible(stored, nowSeconds);
    return value == null ? null : value.value();
  }

  /** What was put, however long ago it has expired; null for a deletion. */
  public @Nullable RawValue written(byte[] stored) {
    return RawFormat.of(version).visible(stored, 0);
  }

  /** The stored value, which is visible, as a store of API V2 keeps it. */
  public byte[] valueForV2(byte[] stored, long nowSeconds) {
    RawValue value = RawFormat.of(version).visible(stored, nowSeconds);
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
