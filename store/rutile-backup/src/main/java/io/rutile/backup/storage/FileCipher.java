package io.rutile.backup.storage;

import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.encryptionpb.EncryptionMethod;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** AES in counter mode over whole files, as BR and TiKV encrypt backups. Stateless. */
public final class FileCipher {
  public static final int IV_BYTES = 16;

  private FileCipher() {}

  /**
   * Returns the key length of a method, in bytes; 0 for no encryption.
   *
   * @throws StorageException if the method is not supported
   */
  public static int keyBytes(EncryptionMethod method) {
    return switch (method) {
      case UNKNOWN, PLAINTEXT -> 0;
      case AES128_CTR -> 16;
      case AES192_CTR -> 24;
      case AES256_CTR -> 32;
      case SM4_CTR, UNRECOGNIZED ->
          throw StorageException.unsupported("encryption method " + method);
    };
  }

  /**
   * Returns the cipher for one file, or empty if the backup is not encrypted. Use it on one thread.
   * In counter mode, encryption and decryption are the same operation.
   *
   * @throws StorageException if the key's length does not match its type
   */
  public static Optional<Cipher> of(CipherInfo info, byte[] iv) {
    int keyBytes = keyBytes(info.getCipherType());
    if (keyBytes == 0) {
      return Optional.empty();
    }
    if (info.getCipherKey().size() != keyBytes) {
      throw StorageException.unsupported(
          "a key of "
              + info.getCipherKey().size()
              + " bytes; "
              + EncryptionMethod.forNumber(info.getCipherTypeValue())
              + " needs "
              + keyBytes);
    }
    try {
      Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
      cipher.init(
          Cipher.ENCRYPT_MODE,
          new SecretKeySpec(info.getCipherKey().toByteArray(), "AES"),
          new IvParameterSpec(iv));
      return Optional.of(cipher);
    } catch (GeneralSecurityException e) {
      throw StorageException.failed("invalid encryption key: " + e.getMessage(), e);
    }
  }
}
