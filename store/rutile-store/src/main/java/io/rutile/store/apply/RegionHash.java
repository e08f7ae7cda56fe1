package io.rutile.store.apply;

import io.rutile.base.bytes.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * What the data of a replica hashes to. TiKV up to 8.1 and later ones may disagree about a row with
 * many new versions ({@link MvccHash}); then there are two answers, each right for one of them.
 * Likewise, Rutile's earlier releases leave out old RawKV versions.
 *
 * @param isExchanged whether it is of Rutile's own method, whose hashes the replicas exchange
 */
public record RegionHash(byte[] hash, byte[] ofOlderRelease, boolean isExchanged) {
  static RegionHash of(long checksum) {
    return of(checksum, checksum);
  }

  static RegionHash of(long checksum, long ofOlderRelease) {
    return new RegionHash(bytes(checksum), bytes(ofOlderRelease), false);
  }

  static RegionHash exchanged(long checksum, long ofOlderRelease) {
    return new RegionHash(bytes(checksum), bytes(ofOlderRelease), true);
  }

  private static byte[] bytes(long checksum) {
    return ByteBuffer.allocate(Integer.BYTES).putInt((int) checksum).array();
  }

  /** Whether it can be told to others, whatever they run. */
  public boolean isCertain() {
    return Arrays.equals(hash, ofOlderRelease);
  }

  /** Whether a leader with the same data may have told this. */
  public boolean matches(byte[] told) {
    return Arrays.equals(hash, told) || Arrays.equals(ofOlderRelease, told);
  }

  @Override
  public String toString() {
    return Bytes.hex(hash);
  }
}
