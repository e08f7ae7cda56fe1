package io.rutile.engine.crypt;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A master key as encrypted by a KMS. It is stored next to whatever that master key sealed.
 *
 * @param keyVersion the version of the KMS key that encrypted it (for AWS, the ARN of the key);
 *     empty if unknown
 */
public record WrappedKey(String vendor, byte[] ciphertext, String keyVersion) {
  boolean hasSameVersion(@Nullable WrappedKey other) {
    return other != null && !keyVersion.isEmpty() && keyVersion.equals(other.keyVersion);
  }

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
