package io.rutile.backup.coordinator;

import io.rutile.base.codec.KeyCodec;
import io.rutile.proto.kvrpcpb.APIVersion;

/**
 * How the keys of a backup stand in regions.
 *
 * @param raw whether they are raw ones
 */
public record Keys(boolean raw, APIVersion version) {
  public boolean asTheyCome() {
    return raw && version != APIVersion.V2;
  }

  public byte[] inRegion(byte[] userKey) {
    return asTheyCome() || userKey.length == 0 ? userKey : KeyCodec.encode(userKey);
  }

  public byte[] ofRegion(byte[] bound) {
    return asTheyCome() ? bound : KeyCodec.decodeBound(bound);
  }

  /** The last key of a file as regions know it: those of versions end with a timestamp. */
  public byte[] withoutVersion(byte[] key) {
    return asTheyCome() ? key : KeyCodec.truncateTimestamp(key);
  }
}
