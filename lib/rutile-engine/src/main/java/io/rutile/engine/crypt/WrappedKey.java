package io.rutile.engine.crypt;

import java.util.Arrays;
import java.util.Objects;

/**
 * A master key as encrypted by a KMS. It is stored next to whatever that master key sealed.
 *
 * @param keyVersion the version of the KMS key, for a service whose ciphertext does not identify
 *     it; otherwise empty
 */
public record WrappedKey(String vendor, byte[] ciphertext, String keyVersion) {
  @Override
  public boolean equals(Object other) {
    return other instanceof WrappedKey that
        && vendor.equals(that.vendor)
        && Arrays.equals(ciphertext, that.ciphertext)
        && keyVersion.equals(that.keyVersion);
  }

  @Override
  public int hashCode() {
    return Objects.hash(vendor, Arrays.hashCode(ciphertext), keyVersion);
  }
}
