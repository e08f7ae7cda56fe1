package io.rutile.engine.crypt;

import java.security.MessageDigest;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Provides master keys that are wrapped by a KMS key (envelope encryption). Master keys are cached
 * in memory, so a KMS outage affects only the first use of each key. Thread-safe; calls are
 * serialized, so that concurrent callers do not all request the same key.
 */
final class KmsKeySource implements MasterKeySource {
  /**
   * Bounds the cache. A log backup task gains a master key each time a store starts working on it.
   */
  private static final int MAX_UNWRAPPED_KEYS = 1024;

  private final Kms kms;

  /** Oldest first. */
  private final SequencedMap<WrappedKey, MasterKey> unwrapped = new LinkedHashMap<>();

  private @Nullable MasterKey sealingKey;

  KmsKeySource(Kms kms) {
    this.kms = kms;
  }

  @Override
  public synchronized MasterKey sealingKey() {
    if (sealingKey == null) {
      sealingKey = verifyKey(kms.generate());
    }
    return sealingKey;
  }

  /** Generating a key reveals the KMS key's current version, and needs no extra permission. */
  @Override
  public synchronized void refresh() {
    Kms.GeneratedKey generated = kms.generate();
    if (sealingKey == null || !generated.wrapped().hasSameVersion(sealingKey.wrapped())) {
      sealingKey = verifyKey(generated);
    }
  }

  /**
   * Checks that the KMS can unwrap the key. With permission to encrypt but not to decrypt, the
   * store would seal data that it could never open.
   */
  private MasterKey verifyKey(Kms.GeneratedKey generated) {
    if (!MessageDigest.isEqual(generated.plaintext(), kms.unwrap(generated.wrapped()))) {
      throw new KmsException(
          KmsException.Kind.REFUSED, "the KMS did not decrypt a key that it had just encrypted");
    }
    return MasterKey.unwrapped(generated.plaintext(), generated.wrapped());
  }

  @Override
  public synchronized Optional<MasterKey> unsealingKey(@Nullable WrappedKey wrapped) {
    if (wrapped == null || !wrapped.vendor().equals(kms.vendor())) {
      return Optional.empty();
    }
    MasterKey key =
        unwrapped.computeIfAbsent(wrapped, _ -> MasterKey.unwrapped(kms.unwrap(wrapped), wrapped));
    if (unwrapped.size() > MAX_UNWRAPPED_KEYS) {
      unwrapped.pollFirstEntry();
    }
    return Optional.of(key);
  }
}
