package io.rutile.engine.crypt;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Where master keys come from: a key file or a KMS. Thread-safe. */
public interface MasterKeySource {
  /** How often long-running users call {@link #refresh}. */
  Duration REFRESH_PERIOD = Duration.ofMinutes(10);

  /**
   * The key to seal with.
   *
   * @throws KmsException if a KMS does not provide it
   */
  MasterKey sealingKey();

  /**
   * Replaces the sealing key if the KMS key behind it has been rotated.
   *
   * @throws KmsException if the KMS cannot tell; the sealing key is unchanged then
   */
  default void refresh() {}

  /**
   * The key that may open sealed bytes; empty if they come from another kind of source.
   *
   * @param wrapped what is stored with those bytes; null if a key file sealed them
   * @throws KmsException if a KMS does not provide it
   */
  Optional<MasterKey> openingKey(@Nullable WrappedKey wrapped);
}
