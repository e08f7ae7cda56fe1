package io.rutile.backup.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.engine.crypt.FakeKms;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.MasterKeyConfig;
import io.rutile.proto.backup.StreamBackupTaskSecurityConfig;
import io.rutile.proto.encryptionpb.EncryptedContent;
import io.rutile.proto.encryptionpb.EncryptionMethod;
import io.rutile.proto.encryptionpb.FileEncryptionInfo;
import io.rutile.proto.encryptionpb.MasterKey;
import io.rutile.proto.encryptionpb.MasterKeyFile;
import io.rutile.proto.encryptionpb.MasterKeyKms;
import io.rutile.proto.importsstpb.ApplyRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogCipherTest {
  private static final byte[] FILE = "the changes of a region".getBytes(StandardCharsets.UTF_8);
  private static final MasterKey INCOMPLETE =
      MasterKey.newBuilder().setKms(MasterKeyKms.newBuilder().setVendor("aws")).build();

  @TempDir Path directory;

  private final FakeKms kms = new FakeKms();
  private final SealedKeys sealer = new SealedKeys(kms);
  private final SealedKeys restorer = new SealedKeys(kms);
  private final DataFileInfo.Builder description = DataFileInfo.newBuilder();

  @Test
  void aTaskWithoutKeysIsLoggedUnencrypted() {
    LogCipher cipher = cipher(StreamBackupTaskSecurityConfig.getDefaultInstance());

    assertThat(cipher.encrypt(FILE, description)).isEqualTo(FILE);
    assertThat(description.hasFileEncryptionInfo()).isFalse();
  }

  @Test
  void theTaskKeyEncryptsEachFileWithANewIv() throws IOException {
    CipherInfo key =
        CipherInfo.newBuilder()
            .setCipherType(EncryptionMethod.AES192_CTR)
            .setCipherKey(hex("07".repeat(24)))
            .build();
    LogCipher cipher =
        cipher(StreamBackupTaskSecurityConfig.newBuilder().setPlaintextDataKey(key).build());

    byte[] stored = cipher.encrypt(FILE, description);

    FileEncryptionInfo encryption = description.getFileEncryptionInfo();
    assertThat(stored).isNotEqualTo(FILE).isNotEqualTo(cipher.encrypt(FILE, description));
    assertThat(encryption.hasPlainTextDataKey()).isTrue();
    assertThat(encryption.getEncryptionMethod()).isEqualTo(EncryptionMethod.AES192_CTR);
    assertThat(decrypt(stored, encryption, ApplyRequest.newBuilder().setCipherInfo(key).build()))
        .isEqualTo(FILE);
    assertThatThrownBy(() -> decrypt(stored, encryption, ApplyRequest.getDefaultInstance()))
        .hasMessageContaining("no key was given");
  }

  @Test
  void aTaskWithAKeyButNoMethodIsRejected() {
    StreamBackupTaskSecurityConfig task =
        StreamBackupTaskSecurityConfig.newBuilder()
            .setPlaintextDataKey(CipherInfo.newBuilder().setCipherKey(hex("07".repeat(16))))
            .build();

    assertThatThrownBy(() -> cipher(task)).hasMessageContaining("no encryption method");
  }

  @Test
  void onlyTheSealingMasterKeyDecryptsAFile() throws IOException {
    MasterKey right = fileKey("11".repeat(32));
    MasterKey wrong = fileKey("22".repeat(32));

    byte[] stored = cipher(taskConfig(INCOMPLETE, right)).encrypt(FILE, description);

    FileEncryptionInfo encryption = description.getFileEncryptionInfo();
    assertThat(stored).isNotEqualTo(FILE);
    assertThat(decrypt(stored, encryption, requestWithKeys(wrong, right))).isEqualTo(FILE);
    assertThatThrownBy(() -> decrypt(stored, encryption, requestWithKeys(wrong)))
        .hasMessageContaining("a different master key");
  }

  @Test
  void aTaskWithAnUnavailableMasterKeyIsRejected() {
    assertThatThrownBy(() -> cipher(taskConfig(INCOMPLETE))).hasMessageContaining("needs key-id");
    assertThatThrownBy(() -> cipher(taskConfig(keyAtPath(directory.resolve("missing")))))
        .hasMessageContaining("failed to read the master key");
  }

  /** The key, nonce and texts are a NIST test vector for AES-GCM; the field names are TiKV's. */
  @Test
  void keysAreSealedInTikvsFormat() throws IOException {
    MasterKey master = fileKey("c3d99825f2181f4808acd2068eac7441a65bd428f14d2aab43fefc0129091139");
    EncryptedContent sealed =
        EncryptedContent.newBuilder()
            .putMetadata("iv", hex("cafabd9672ca6c79a2fbdc22"))
            .putMetadata("aes_gcm_tag", hex("79651c875f7941793d42bbd0af1cce7c"))
            .setContent(hex("84e5f23f95648fa247cb28eef53abec947dbf05ac953734618111583840bd980"))
            .build();

    ByteString dataKey = sealer.open(List.of(sealed), List.of(master));

    assertThat(dataKey)
        .isEqualTo(hex("25431587e9ecffc7c37f8d6d52a9bc3310651d46fb0e3bad2726c8f2db653749"));
    assertThat(sealer.seal(dataKey, List.of(master)).getMetadataMap())
        .containsOnlyKeys("method", "iv", "aes_gcm_tag")
        .containsEntry("method", ByteString.copyFromUtf8("aes256-gcm"));
  }

  /** The same vector, with its key as a KMS returns it. */
  @Test
  void kmsKeysAreSealedInTikvsFormat() {
    ByteString key = hex("c3d99825f2181f4808acd2068eac7441a65bd428f14d2aab43fefc0129091139");
    EncryptedContent sealed =
        EncryptedContent.newBuilder()
            .putMetadata("iv", hex("cafabd9672ca6c79a2fbdc22"))
            .putMetadata("aes_gcm_tag", hex("79651c875f7941793d42bbd0af1cce7c"))
            .putMetadata("kms_vendor", ByteString.copyFromUtf8("AWS"))
            .putMetadata("kms_ciphertext_key", ByteString.copyFromUtf8("a:").concat(key))
            .putMetadata("kms_key_version", ByteString.copyFromUtf8("v1"))
            .setContent(hex("84e5f23f95648fa247cb28eef53abec947dbf05ac953734618111583840bd980"))
            .build();

    ByteString dataKey = sealer.open(List.of(sealed), List.of(kmsKey("a")));

    assertThat(dataKey)
        .isEqualTo(hex("25431587e9ecffc7c37f8d6d52a9bc3310651d46fb0e3bad2726c8f2db653749"));
    assertThat(sealer.seal(dataKey, List.of(kmsKey("a"))).getMetadataMap().keySet())
        .containsAll(sealed.getMetadataMap().keySet())
        .contains("method");
  }

  @Test
  void aKmsIsNeededOnlyForTheFirstFile() throws IOException {
    byte[] first = cipher(taskConfig(kmsKey("a"))).encrypt(FILE, description);
    FileEncryptionInfo encryption = description.getFileEncryptionInfo();
    assertThat(decrypt(first, encryption, requestWithKeys(kmsKey("b"), kmsKey("a"))))
        .isEqualTo(FILE);
    kms.down = true;

    byte[] second = cipher(taskConfig(kmsKey("a"))).encrypt(FILE, description);

    assertThat(decrypt(second, description.getFileEncryptionInfo(), requestWithKeys(kmsKey("a"))))
        .isEqualTo(FILE);
  }

  @Test
  void anOutageIsRetriedAndAWrongKeyIsNot() {
    byte[] stored = cipher(taskConfig(kmsKey("a"))).encrypt(FILE, description);
    FileEncryptionInfo encryption = description.getFileEncryptionInfo();

    assertThatThrownBy(() -> decrypt(stored, encryption, requestWithKeys(kmsKey("b"))))
        .hasMessageContaining("incorrect key b")
        .hasMessageNotContaining("error during dispatch");
    kms.down = true;
    assertThatThrownBy(() -> decrypt(stored, encryption, requestWithKeys(kmsKey("a"))))
        .hasMessageContainingAll("error during dispatch", "the KMS is unavailable");
  }

  @Test
  void newFilesFollowARotationAndAreNotSealedByADestroyedKey() throws IOException {
    cipher(taskConfig(kmsKey("a")));
    kms.version = "v2";
    kms.destroyedVersions.add("v1");
    sealer.refresh();
    kms.down = true;
    sealer.refresh();
    byte[] stored = cipher(taskConfig(kmsKey("a"))).encrypt(FILE, description);
    kms.down = false;
    assertThat(decrypt(stored, description.getFileEncryptionInfo(), requestWithKeys(kmsKey("a"))))
        .isEqualTo(FILE);

    kms.destroyedVersions.add("v2");
    sealer.refresh();
    assertThatThrownBy(() -> cipher(taskConfig(kmsKey("a")))).hasMessageContaining("destroyed");
  }

  private LogCipher cipher(StreamBackupTaskSecurityConfig task) {
    return LogCipher.of(task, sealer);
  }

  private static MasterKey kmsKey(String id) {
    return MasterKey.newBuilder()
        .setKms(MasterKeyKms.newBuilder().setVendor("aws").setKeyId(id))
        .build();
  }

  private byte[] decrypt(byte[] stored, FileEncryptionInfo encryption, ApplyRequest keys)
      throws IOException {
    return LogCipher.decrypt(new ByteArrayInputStream(stored), encryption, keys, restorer)
        .readAllBytes();
  }

  private static StreamBackupTaskSecurityConfig taskConfig(MasterKey... masterKeys) {
    return StreamBackupTaskSecurityConfig.newBuilder()
        .setMasterKeyConfig(
            MasterKeyConfig.newBuilder()
                .setEncryptionType(EncryptionMethod.AES256_CTR)
                .addAllMasterKeys(List.of(masterKeys)))
        .build();
  }

  private static ApplyRequest requestWithKeys(MasterKey... masterKeys) {
    return ApplyRequest.newBuilder().addAllMasterKeys(List.of(masterKeys)).build();
  }

  private MasterKey fileKey(String digits) throws IOException {
    return keyAtPath(
        Files.writeString(Files.createTempFile(directory, "master", ""), digits + "\n"));
  }

  private static MasterKey keyAtPath(Path file) {
    return MasterKey.newBuilder()
        .setFile(MasterKeyFile.newBuilder().setPath(file.toString()))
        .build();
  }

  private static ByteString hex(String digits) {
    return ByteString.copyFrom(HexFormat.of().parseHex(digits));
  }
}
