package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.FileCipher;
import io.rutile.backup.storage.Sha256;
import io.rutile.backup.storage.StorageException;
import io.rutile.base.clock.Randoms;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.MasterKeyConfig;
import io.rutile.proto.backup.StreamBackupTaskSecurityConfig;
import io.rutile.proto.encryptionpb.FileEncryptionInfo;
import io.rutile.proto.encryptionpb.MasterKeyBased;
import io.rutile.proto.encryptionpb.PlainTextDataKey;
import io.rutile.proto.importsstpb.ApplyRequest;
import java.io.InputStream;
import javax.crypto.CipherInputStream;

/**
 * Encrypts a log's files as its task specifies: with the task's own key, or with a new data key
 * that is sealed by a master key and stored in each file's metadata. Immutable.
 */
final class LogCipher {
  static final LogCipher NONE =
      new LogCipher(CipherInfo.getDefaultInstance(), FileEncryptionInfo.getDefaultInstance());

  private final CipherInfo key;

  /** The encryption metadata common to all files. */
  private final FileEncryptionInfo baseEncryptionInfo;

  private LogCipher(CipherInfo key, FileEncryptionInfo baseEncryptionInfo) {
    this.key = key;
    this.baseEncryptionInfo = baseEncryptionInfo;
  }

  /**
   * Creates the cipher for a task.
   *
   * @throws io.rutile.base.error.RutileException if the task's encryption is not available on this
   *     store, in which case nothing may be logged
   */
  static LogCipher of(StreamBackupTaskSecurityConfig config, SealedKeys sealer) {
    return switch (config.getEncryptionCase()) {
      case ENCRYPTION_NOT_SET -> NONE;
      case PLAINTEXT_DATA_KEY -> withKey(config.getPlaintextDataKey());
      case MASTER_KEY_CONFIG -> withNewKey(config.getMasterKeyConfig(), sealer);
    };
  }

  private static LogCipher withKey(CipherInfo key) {
    if (FileCipher.keyBytes(key.getCipherType()) == 0 && !key.getCipherKey().isEmpty()) {
      throw StorageException.invalidRequest(
          "the task has an encryption key but no encryption method");
    }
    return new LogCipher(
        key,
        FileEncryptionInfo.newBuilder()
            .setPlainTextDataKey(PlainTextDataKey.getDefaultInstance())
            .build());
  }

  private static LogCipher withNewKey(MasterKeyConfig masterKeyConfig, SealedKeys sealer) {
    int keyBytes = FileCipher.keyBytes(masterKeyConfig.getEncryptionType());
    if (keyBytes == 0) {
      throw StorageException.invalidRequest("the task has master keys but no encryption method");
    }
    ByteString dataKey = random(keyBytes);
    MasterKeyBased.Builder sealed =
        MasterKeyBased.newBuilder()
            .addDataKeyEncryptedContent(sealer.seal(dataKey, masterKeyConfig.getMasterKeysList()));
    return new LogCipher(
        CipherInfo.newBuilder()
            .setCipherType(masterKeyConfig.getEncryptionType())
            .setCipherKey(dataKey)
            .build(),
        FileEncryptionInfo.newBuilder().setMasterKeyBased(sealed).build());
  }

  private static ByteString random(int length) {
    byte[] bytes = new byte[length];
    Randoms.secure().nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /** Returns the bytes to store, and records the encryption in the file's metadata. */
  byte[] encrypt(byte[] file, DataFileInfo.Builder description) {
    if (FileCipher.keyBytes(key.getCipherType()) == 0) {
      return file;
    }
    ByteString iv = random(FileCipher.IV_BYTES);
    byte[] stored = FileCipher.of(key, iv.toByteArray()).orElseThrow().update(file);
    description.setFileEncryptionInfo(
        baseEncryptionInfo.toBuilder()
            .setEncryptionMethod(key.getCipherType())
            .setFileIv(iv)
            .setChecksum(ByteString.copyFrom(Sha256.of(stored))));
    return stored;
  }

  /**
   * Decrypts a file that {@link #encrypt} produced.
   *
   * @param keys the keys supplied for the restore
   * @throws StorageException if none of the keys matches this file
   */
  static InputStream decrypt(
      InputStream stored, FileEncryptionInfo encryption, ApplyRequest keys, SealedKeys sealer) {
    if (encryption.getFileIv().isEmpty()) {
      return stored;
    }
    CipherInfo key = keys.getCipherInfo();
    if (encryption.hasMasterKeyBased()) {
      ByteString dataKey =
          sealer.open(
              encryption.getMasterKeyBased().getDataKeyEncryptedContentList(),
              keys.getMasterKeysList());
      key =
          CipherInfo.newBuilder()
              .setCipherType(encryption.getEncryptionMethod())
              .setCipherKey(dataKey)
              .build();
    }
    return new CipherInputStream(
        stored,
        FileCipher.of(key, encryption.getFileIv().toByteArray())
            .orElseThrow(() ->
                StorageException.invalidRequest("the log is encrypted, but no key was given")));
  }
}
