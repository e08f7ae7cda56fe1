package io.rutile.engine.crypt;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Where master keys come from: a key file or a KMS. Thread-safe. */
public interface MasterKeySource {
  /** How often long-running users call {@link #refresh}. */
  Duration REFRESH_PERIOD = Duration.ofMinutes(10);

  /**
   * Returns the key for sealing new data.
   *
   * @throws KmsException if the key cannot be obtained from the KMS
   */
  MasterKey sealingKey();

  /**
   * Replaces the sealing key if the KMS key behind it has been rotated.
   *
   * @throws KmsException if the KMS request fails; the sealing key is then unchanged
   */
  default void refresh() {}

  /**
   * Returns the key to try for unsealing data, or empty if another kind of source sealed it.
   *
   * @param wrapped the wrapped key stored with the data; null if a key file sealed it
   * @throws KmsException if the key cannot be obtained from the KMS
   */
  Optional<MasterKey> unsealingKey(@Nullable WrappedKey wrapped);
}
