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
 * Encrypts the files of a log as its task asks: with the task's own key, or with a new one that
 * each file's description carries, sealed by a master key. Immutable.
 */
final class LogCipher {
  static final LogCipher NONE =
      new LogCipher(CipherInfo.getDefaultInstance(), FileEncryptionInfo.getDefaultInstance());

  private final CipherInfo key;

  /** What the descriptions of all files have in common. */
  private final FileEncryptionInfo mode;

  private LogCipher(CipherInfo key, FileEncryptionInfo mode) {
    this.key = key;
    this.mode = mode;
  }

  /**
   * @throws io.rutile.base.error.RutileException when the task asks for what cannot be had here:
   *     nothing may be logged then
   */
  static LogCipher of(StreamBackupTaskSecurityConfig asked, SealedKeys sealer) {
    return switch (asked.getEncryptionCase()) {
      case ENCRYPTION_NOT_SET -> NONE;
      case PLAINTEXT_DATA_KEY -> withKey(asked.getPlaintextDataKey());
      case MASTER_KEY_CONFIG -> withNewKey(asked.getMasterKeyConfig(), sealer);
    };
  }

  private static LogCipher withKey(CipherInfo key) {
    if (FileCipher.keyBytes(key.getCipherType()) == 0 && !key.getCipherKey().isEmpty()) {
      throw StorageException.refused("the task has an encryption key but no encryption method");
    }
    return new LogCipher(
        key,
        FileEncryptionInfo.newBuilder()
            .setPlainTextDataKey(PlainTextDataKey.getDefaultInstance())
            .build());
  }

  private static LogCipher withNewKey(MasterKeyConfig masters, SealedKeys sealer) {
    int keyBytes = FileCipher.keyBytes(masters.getEncryptionType());
    if (keyBytes == 0) {
      throw StorageException.refused("the task has master keys but no encryption method");
    }
    ByteString dataKey = random(keyBytes);
    MasterKeyBased.Builder sealed =
        MasterKeyBased.newBuilder()
            .addDataKeyEncryptedContent(sealer.seal(dataKey, masters.getMasterKeysList()));
    return new LogCipher(
        CipherInfo.newBuilder()
            .setCipherType(masters.getEncryptionType())
            .setCipherKey(dataKey)
            .build(),
        FileEncryptionInfo.newBuilder().setMasterKeyBased(sealed).build());
  }

  private static ByteString random(int length) {
    byte[] bytes = new byte[length];
    Randoms.secure().nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /** The bytes to store; how they were encrypted goes into the file's description. */
  byte[] encrypt(byte[] file, DataFileInfo.Builder description) {
    if (FileCipher.keyBytes(key.getCipherType()) == 0) {
      return file;
    }
    ByteString iv = random(FileCipher.IV_BYTES);
    byte[] stored = FileCipher.of(key, iv.toByteArray()).orElseThrow().update(file);
    description.setFileEncryptionInfo(
        mode.toBuilder()
            .setEncryptionMethod(key.getCipherType())
            .setFileIv(iv)
            .setChecksum(ByteString.copyFrom(Sha256.of(stored))));
    return stored;
  }

  /**
   * What a file was before {@link #encrypt}.
   *
   * @param keys those of the one who restores
   * @throws StorageException when none of them is for this file
   */
  static InputStream decrypt(
      InputStream stored, FileEncryptionInfo how, ApplyRequest keys, SealedKeys sealer) {
    if (how.getFileIv().isEmpty()) {
      return stored;
    }
    CipherInfo key = keys.getCipherInfo();
    if (how.hasMasterKeyBased()) {
      ByteString dataKey =
          sealer.open(
              how.getMasterKeyBased().getDataKeyEncryptedContentList(), keys.getMasterKeysList());
      key =
          CipherInfo.newBuilder()
              .setCipherType(how.getEncryptionMethod())
              .setCipherKey(dataKey)
              .build();
    }
    return new CipherInputStream(
        stored,
        FileCipher.of(key, how.getFileIv().toByteArray())
            .orElseThrow(
                () -> StorageException.refused("the log is encrypted, but no key was given")));
  }
}
