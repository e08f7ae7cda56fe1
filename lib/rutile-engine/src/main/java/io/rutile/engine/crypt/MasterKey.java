package io.rutile.engine.crypt;

import io.rutile.base.clock.Randoms;
import io.rutile.base.text.Causes;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The AES-256 key that encrypts data keys, and nothing else. It is either read from a file outside
 * the data directory (64 hexadecimal digits, as in TiKV), or unwrapped by a KMS. As a {@link
 * MasterKeySource}, it always returns itself. Immutable.
 */
public final class MasterKey implements MasterKeySource {
  public static final int NONCE_BYTES = 12;
  public static final int KEY_BYTES = 32;

  private static final int TAG_BITS = 128;
  private static final String MODE = "AES/GCM/NoPadding";

  private final SecretKeySpec key;
  private final @Nullable WrappedKey wrapped;
  private final SecureRandom random = Randoms.secure();

  private MasterKey(byte[] key, @Nullable WrappedKey wrapped) {
    this.key = new SecretKeySpec(key, "AES");
    this.wrapped = wrapped;
  }

  static MasterKey unwrapped(byte[] key, WrappedKey wrapped) {
    if (key.length != KEY_BYTES) {
      throw new KmsException(
          KmsException.Kind.REFUSED,
          "the KMS returned a key of " + key.length + " bytes instead of " + KEY_BYTES);
    }
    return new MasterKey(key, wrapped);
  }

  /**
   * @throws EngineException if the file is unreadable or malformed
   */
  public static MasterKey read(Path file) {
    String text;
    try {
      text = Files.readString(file, StandardCharsets.ISO_8859_1).strip();
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT,
          "failed to read the master key: " + Causes.describe(e),
          e);
    }
    try {
      byte[] key = HexFormat.of().parseHex(text);
      if (key.length == KEY_BYTES) {
        return new MasterKey(key, null);
      }
    } catch (IllegalArgumentException e) {
      // Reported below, without quoting what may be a secret.
    }
    throw new EngineException(
        EngineException.Kind.INVALID_ARGUMENT,
        file
            + ": a master key must be 64 hexadecimal digits; generate one with 'openssl rand"
            + " -hex 32'");
  }

  /** The wrapped form, to be stored with whatever this key seals; null for a key from a file. */
  public @Nullable WrappedKey wrapped() {
    return wrapped;
  }

  @Override
  public MasterKey sealingKey() {
    return this;
  }

  @Override
  public Optional<MasterKey> unsealingKey(@Nullable WrappedKey stored) {
    return Objects.equals(stored, wrapped) ? Optional.of(this) : Optional.empty();
  }

  /** Encrypts with AES-GCM. Returns the nonce, the ciphertext and the authentication tag. */
  public byte[] seal(byte[] plain) {
    byte[] nonce = new byte[NONCE_BYTES];
    random.nextBytes(nonce);
    try {
      Cipher cipher = Cipher.getInstance(MODE);
      cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, nonce));
      byte[] sealed = cipher.doFinal(plain);
      return ByteBuffer.allocate(nonce.length + sealed.length).put(nonce).put(sealed).array();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the JDK does not provide " + MODE, e);
    }
  }

  /** Decrypts the result of {@link #seal}; empty if the key is wrong or the data was modified. */
  public Optional<byte[]> open(byte[] sealed) {
    if (sealed.length < NONCE_BYTES) {
      return Optional.empty();
    }
    try {
      Cipher cipher = Cipher.getInstance(MODE);
      cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, sealed, 0, NONCE_BYTES));
      return Optional.of(cipher.doFinal(sealed, NONCE_BYTES, sealed.length - NONCE_BYTES));
    } catch (AEADBadTagException e) {
      return Optional.empty();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the JDK does not provide " + MODE, e);
    }
  }
}
