package io.rutile.engine.crypt;

/**
 * One key in a key management service. The key never leaves the service, which only wraps and
 * unwraps the AES key that acts as the {@link MasterKey}. Calls block for a bounded time, and fail
 * with a {@link KmsException}. Implementations are thread-safe.
 */
public interface Kms {
  /** Creates a client for the KMS that the settings name, without contacting the service. */
  @FunctionalInterface
  interface Connector {
    Kms connect(MasterKeySettings settings);
  }

  /** A new AES-256 key, in plaintext and wrapped. */
  record GeneratedKey(byte[] plaintext, WrappedKey wrapped) {}

  /** The vendor's name as TiKV writes it into an envelope. */
  String vendor();

  GeneratedKey generate();

  byte[] unwrap(WrappedKey key);
}
