package io.rutile.cli.backup;

import com.google.protobuf.ByteString;
import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.storage.FileCipher;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.encryptionpb.EncryptionMethod;
import java.util.HexFormat;
import picocli.CommandLine.Option;

/** The encryption flags of a backup. */
final class CrypterFlags {
  @Option(
      names = "--crypter.method",
      defaultValue = "plaintext",
      paramLabel = "METHOD",
      description =
          "Encryption of the backup: plaintext, aes128-ctr, aes192-ctr or aes256-ctr (default: ${DEFAULT-VALUE})")
  String method = "plaintext";

  @Option(
      names = "--crypter.key",
      defaultValue = "",
      paramLabel = "HEX",
      description = "Encryption key of the backup")
  String key = "";

  /** The encryption flags of a log backup, named as in BR. */
  static final class LogFlags {
    @Option(
        names = "--log.crypter.method",
        defaultValue = "plaintext",
        paramLabel = "METHOD",
        description =
            "Encryption of the log backup: plaintext, aes128-ctr, aes192-ctr or aes256-ctr (default: ${DEFAULT-VALUE})")
    String method = "plaintext";

    @Option(
        names = "--log.crypter.key",
        defaultValue = "",
        paramLabel = "HEX",
        description = "Encryption key of the log backup")
    String key = "";

    CipherInfo cipher() {
      return parse("--log.crypter", method, key);
    }
  }

  CipherInfo cipher() {
    return parse("--crypter", method, key);
  }

  private static CipherInfo parse(String flagPrefix, String method, String key) {
    EncryptionMethod encryption =
        switch (method) {
          case "plaintext" -> EncryptionMethod.PLAINTEXT;
          case "aes128-ctr" -> EncryptionMethod.AES128_CTR;
          case "aes192-ctr" -> EncryptionMethod.AES192_CTR;
          case "aes256-ctr" -> EncryptionMethod.AES256_CTR;
          default ->
              throw new BackupException(
                  flagPrefix + ".method must be plaintext, aes128-ctr, aes192-ctr or aes256-ctr");
        };
    ByteString bytes;
    try {
      bytes = ByteString.copyFrom(HexFormat.of().parseHex(key));
    } catch (IllegalArgumentException e) {
      throw new BackupException(flagPrefix + ".key must be in hexadecimal");
    }
    int keyBytes = FileCipher.keyBytes(encryption);
    if (keyBytes == 0 && !bytes.isEmpty()) {
      throw new BackupException(
          flagPrefix + ".key has no effect without " + flagPrefix + ".method");
    }
    if (bytes.size() != keyBytes) {
      throw new BackupException(
          flagPrefix + ".key must have " + 2 * keyBytes + " hexadecimal digits for " + method);
    }
    return CipherInfo.newBuilder().setCipherType(encryption).setCipherKey(bytes).build();
  }
}
