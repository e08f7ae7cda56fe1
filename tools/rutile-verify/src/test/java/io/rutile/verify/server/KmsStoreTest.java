package io.rutile.verify.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.LogArchive;
import io.rutile.backup.log.LogMetaStore;
import io.rutile.backup.log.PdLogMetaStore;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.engine.crypt.KmsException;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.Local;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import io.rutile.proto.encryptionpb.AwsKms;
import io.rutile.proto.encryptionpb.EncryptedContent;
import io.rutile.proto.encryptionpb.EncryptionMethod;
import io.rutile.proto.encryptionpb.MasterKey;
import io.rutile.proto.encryptionpb.MasterKeyKms;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.RewriteRule;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.node.StoreNode;
import io.rutile.server.node.StoreRebuild;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a real store whose master keys are in moto's AWS KMS emulator. */
@Tag("night")
class KmsStoreTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String ACCESS_KEY = "test-access-key";
  private static final String SECRET_KEY = "test-secret-key";

  private static MotoKms kms;

  @TempDir Path directory;

  private final List<String> written = new ArrayList<>();

  @BeforeAll
  static void startKms(@TempDir Path logs) throws IOException {
    kms = new MotoKms(logs);
  }

  @AfterAll
  static void stopKms() {
    if (kms != null) {
      kms.close();
    }
  }

  @AfterEach
  void endOutage() {
    kms.setDown(false);
  }

  @Test
  void aStoreRotatesItsMasterKeyAndOutlastsAnOutage() throws IOException {
    Path keyFile = Files.writeString(directory.resolve("master.key"), "5a".repeat(32));
    Map<String, String> file = Map.of("type", "file", "path", keyFile.toString());
    Map<String, String> first = kmsKeySettings(kms.createKey());
    Map<String, String> second = kmsKeySettings(kms.createKey());
    try (PdServer pd =
        PdServer.start(PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", 0))) {
      run(pd, encryption(file, Map.of()));
      run(pd, encryption(first, file));
      try (StoreNode _ = start(pd, encryption(first, Map.of()))) {
        kms.setDown(true);
        writeAndRead(pd);
      }
      assertThatThrownBy(() -> run(pd, encryption(first, file)))
          .isInstanceOf(KmsException.class)
          .hasMessageContaining("AWS KMS is unavailable");
      kms.setDown(false);
      assertWrongKey(pd, second);

      run(pd, encryption(second, first));
      assertWrongKey(pd, first);
      assertThat(runOfflineCtl(encryption(second, Map.of()), "store")).contains("store id: ");

      run(pd, encryption(file, second));
      kms.setDown(true);
      run(pd, encryption(file, Map.of()));
    }
  }

  @Test
  void storeSwitchesKeysWhenItsKmsAliasChanges() throws IOException {
    String alias = "{\"AliasName\": \"alias/store\", \"TargetKeyId\": \"%s\"}";
    Map<String, String> settings = encryption(kmsKeySettings("alias/store"), Map.of());
    String next = kms.createKey();
    kms.call("CreateAlias", alias.formatted(kms.createKey()));
    try (PdServer pd =
        PdServer.start(PdServerConfig.single("pd", directory.resolve("pd"), "127.0.0.1", 0))) {
      run(pd, settings);
      kms.call("UpdateAlias", alias.formatted(next));
      try (StoreNode _ = start(pd, settings)) {
        Path keys = directory.resolve("tikv/encryption.keys");
        await().atMost(TIMEOUT).until(() -> Files.readString(keys, ISO_8859_1).contains(next));
      }
      run(pd, encryption(kmsKeySettings(next), Map.of()));
    }
  }

  @Test
  void aLogBackupUnderAKmsKeyIsRestored() throws IOException {
    MasterKey master = masterKeyProto(kms.createKey());
    Path folder = Files.createDirectory(directory.resolve("log"));
    StorageBackend storage =
        StorageBackend.newBuilder().setLocal(Local.newBuilder().setPath(folder.toString())).build();
    List<LogArchive.LogFile> files = logAcrossAnOutage(storage, master);
    assertThat(files).hasSizeGreaterThan(1).allSatisfy(file -> assertBrCanUnwrap(file, master));

    try (OneNode target = OneNode.start(directory.resolve("target"), Map.of());
        OneNode.Client client = target.client()) {
      ApplyRequest.Builder request =
          ApplyRequest.newBuilder()
              .setStorageBackend(storage)
              .setContext(client.context(KeyCodec.encode("key-0".getBytes(UTF_8))));
      files.forEach(
          file -> request.addMetas(file.toMeta()).addRewriteRules(RewriteRule.newBuilder()));
      ImportSSTGrpc.ImportSSTBlockingStub importer =
          ImportSSTGrpc.newBlockingStub(client.channels.channel(target.store.address()));

      ApplyRequest wrong = request.clone().addMasterKeys(masterKeyProto(kms.createKey())).build();
      assertThat(importer.apply(wrong).getError().getMessage()).contains("AWS KMS refused");
      assertThat(importer.apply(request.addMasterKeys(master).build()).getError().getMessage())
          .isEmpty();
      try (Rutile db = Rutile.connect(target.pd.clientUrl())) {
        assertNothingLost(db);
      }
    }
  }

  /**
   * Runs a log backup and returns its files. The KMS goes down once the first write has been
   * flushed.
   */
  private List<LogArchive.LogFile> logAcrossAnOutage(StorageBackend storage, MasterKey master) {
    Map<String, String> settings =
        Map.of("log-backup.max-flush-interval", "1s", "log-backup.min-ts-interval", "200ms");
    try (OneNode source = OneNode.start(directory.resolve("source"), settings);
        OneNode.Client client = source.client();
        Rutile db = Rutile.connect(source.pd.clientUrl());
        ObjectStorage objects = StorageOpener.REAL.open(storage)) {
      long startTs = db.timestamp();
      objects.write(
          "backupmeta", BackupMeta.newBuilder().setStartVersion(startTs).build().toByteArray());
      createTask(new PdLogMetaStore(client.pdClient), storage, startTs, master);
      long lastTs = 0;
      for (boolean down : List.of(false, true)) {
        kms.setDown(down);
        long commitTs = write(db);
        await().atMost(TIMEOUT).until(() -> LogArchive.open(objects).checkpoint() >= commitTs);
        lastTs = commitTs;
      }
      kms.setDown(false);
      return LogArchive.open(objects).window(startTs, lastTs).commits();
    }
  }

  /** Creates a log backup task as {@code br log start --master-key} does. */
  private static void createTask(
      LogMetaStore tasks, StorageBackend storage, long startTs, MasterKey master) {
    StreamBackupTaskInfo.Builder task =
        StreamBackupTaskInfo.newBuilder()
            .setName("br")
            .setStorage(storage)
            .setStartTs(startTs)
            .setEndTs(Long.MAX_VALUE)
            .setCompressionType(CompressionType.ZSTD);
    task.getSecurityConfigBuilder()
        .getMasterKeyConfigBuilder()
        .setEncryptionType(EncryptionMethod.AES256_CTR)
        .addMasterKeys(master);
    tasks.commit(
        List.of(),
        List.of(
            new LogMetaStore.Put("/tidb/br-stream/ranges/br/", ByteString.EMPTY),
            new LogMetaStore.Put("/tidb/br-stream/info/br", task.build().toByteString())));
  }

  /** BR checks the vendor, and passes the ciphertext to the KMS as it is. */
  private static void assertBrCanUnwrap(LogArchive.LogFile file, MasterKey master)
      throws IOException {
    EncryptedContent envelope =
        file.info().getFileEncryptionInfo().getMasterKeyBased().getDataKeyEncryptedContent(0);
    assertThat(envelope.getMetadataMap())
        .containsOnlyKeys(
            "method", "iv", "aes_gcm_tag", "kms_vendor", "kms_ciphertext_key", "kms_key_version")
        .containsEntry("kms_vendor", ByteString.copyFromUtf8("AWS"));
    String ciphertext =
        Base64.getEncoder()
            .encodeToString(envelope.getMetadataOrThrow("kms_ciphertext_key").toByteArray());
    String request =
        "{\"KeyId\": \"%s\", \"CiphertextBlob\": \"%s\"}"
            .formatted(master.getKms().getKeyId(), ciphertext);
    assertThat(Base64.getDecoder().decode(kms.call("Decrypt", request).get("Plaintext").asString()))
        .hasSize(32);
  }

  private void assertWrongKey(PdServer pd, Map<String, String> master) {
    assertThatThrownBy(() -> run(pd, encryption(master, Map.of())))
        .hasMessageContainingAll("failed to decrypt with either master-key", "AWS KMS refused")
        .hasMessageNotContainingAny("rebuilt", SECRET_KEY);
  }

  private String runOfflineCtl(Map<String, String> settings, String subcommand) throws IOException {
    String toml =
        settings.entrySet().stream()
            .map(item -> item.getKey() + " = '" + item.getValue() + "'\n")
            .collect(Collectors.joining());
    Path config = Files.writeString(directory.resolve("tikv.toml"), toml);
    String data = directory.resolve("tikv").toString();
    return Ctl.runOk("--config", config.toString(), "--data-dir", data, subcommand);
  }

  private void run(PdServer pd, Map<String, String> settings) {
    try (StoreNode _ = start(pd, settings)) {
      writeAndRead(pd);
    }
  }

  private StoreNode start(PdServer pd, Map<String, String> settings) {
    LiveConfig config = OneNode.storeConfig(pd, directory, settings);
    return StoreRebuild.startOrRebuild(
        config,
        (reason, cause) -> {
          throw new AssertionError(reason, cause);
        });
  }

  private void writeAndRead(PdServer pd) {
    try (Rutile db = Rutile.connect(pd.clientUrl())) {
      write(db);
      assertNothingLost(db);
    }
  }

  private long write(Rutile db) {
    String key = "key-" + written.size();
    Transaction transaction = db.begin();
    transaction.put(Bytes.of(key), Bytes.of("value of " + key));
    written.add(key);
    return transaction.commit();
  }

  private void assertNothingLost(Rutile db) {
    long now = db.timestamp();
    for (String key : written) {
      assertThat(db.snapshot(now).get(Bytes.of(key))).contains(Bytes.of("value of " + key));
    }
  }

  private static Map<String, String> encryption(
      Map<String, String> master, Map<String, String> previous) {
    Map<String, String> settings = new HashMap<>();
    settings.put("security.encryption.data-encryption-method", "aes256-ctr");
    master.forEach((key, value) -> settings.put("security.encryption.master-key." + key, value));
    previous.forEach(
        (key, value) -> settings.put("security.encryption.previous-master-key." + key, value));
    return settings;
  }

  private static Map<String, String> kmsKeySettings(String keyId) {
    return Map.ofEntries(
        Map.entry("type", "kms"),
        Map.entry("key-id", keyId),
        Map.entry("region", MotoKms.REGION),
        Map.entry("endpoint", kms.endpoint()),
        Map.entry("aws.access-key", ACCESS_KEY),
        Map.entry("aws.secret-access-key", SECRET_KEY));
  }

  private static MasterKey masterKeyProto(String keyId) {
    return MasterKey.newBuilder()
        .setKms(
            MasterKeyKms.newBuilder()
                .setVendor("aws")
                .setKeyId(keyId)
                .setRegion(MotoKms.REGION)
                .setEndpoint(kms.endpoint())
                .setAwsKms(
                    AwsKms.newBuilder().setAccessKey(ACCESS_KEY).setSecretAccessKey(SECRET_KEY)))
        .build();
  }
}
