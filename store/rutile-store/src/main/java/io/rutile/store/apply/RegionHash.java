package io.rutile.store.apply;

import io.rutile.base.bytes.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The hash of a replica's data, for a consistency check.
 *
 * @param hash the hash as current releases compute it
 * @param legacyHash the hash as Rutile up to 0.3.0 computes it, over other RawKV versions
 * @param isExchanged whether this is Rutile's own kind of hash, which all replicas send to each
 *     other
 */
public record RegionHash(byte[] hash, byte[] legacyHash, boolean isExchanged) {
  static RegionHash of(long checksum) {
    return new RegionHash(bytes(checksum), bytes(checksum), false);
  }

  static RegionHash exchanged(long checksum, long legacyHash) {
    return new RegionHash(bytes(checksum), bytes(legacyHash), true);
  }

  private static byte[] bytes(long checksum) {
    return ByteBuffer.allocate(Integer.BYTES).putInt((int) checksum).array();
  }

  /** Whether a leader with the same data could have sent this hash. */
  public boolean matches(byte[] received) {
    return Arrays.equals(hash, received) || Arrays.equals(legacyHash, received);
  }

  @Override
  public String toString() {
    return Bytes.hex(hash);
  }
}
