package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import io.grpc.StatusRuntimeException;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.backup.BackupGrpc;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.HDFS;
import io.rutile.proto.backup.Local;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.encryptionpb.EncryptionMethod;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadRequestType;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.IngestResponse;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.RewriteRule;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.SplitRegionResponse;
import io.rutile.proto.metapb.Region;
import io.rutile.txn.raw.Crc64;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backup and restore on three stores, with the requests that BR sends. */
class BackupTest {
  private static final String LONG_VALUE = "v".repeat(300);

  @TempDir static Path directory;

  private static StoreGroup stores;

  @BeforeAll
  static void start() throws Exception {
    stores = new StoreGroup(directory, 3, Map.of("backup.sst-max-size", "100KB"));
  }

  @AfterAll
  static void stop() throws Exception {
    stores.close();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static ByteString string(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static long put(String key, String value) {
    return stores.commit(bytes(key), stores.prewrite(bytes(key), value));
  }

  private static StorageBackend folder(String name) throws Exception {
    Path folder = Files.createDirectories(directory.resolve(name));
    return StorageBackend.newBuilder()
        .setLocal(Local.newBuilder().setPath(folder.toString()))
        .build();
  }

  private static BackupRequest.Builder request(String start, String end, long ts, String folder)
      throws Exception {
    return BackupRequest.newBuilder()
        .setStartKey(string(start))
        .setEndKey(string(end))
        .setEndVersion(ts)
        .setStorageBackend(folder(folder));
  }

  private static List<BackupResponse> backUp(long store, BackupRequest request) {
    List<BackupResponse> responses = new ArrayList<>();
    BackupGrpc.newBlockingStub(stores.channel(store))
        .backup(request)
        .forEachRemaining(responses::add);
    return responses;
  }

  private static List<BackupResponse> backUpAll(BackupRequest request) {
    return stores.nodes().stream()
        .flatMap(node -> backUp(node.storeId(), request).stream())
        .toList();
  }

  private static List<File> files(List<BackupResponse> responses) {
    assertThat(responses).allMatch(response -> !response.hasError());
    return responses.stream().flatMap(response -> response.getFilesList().stream()).toList();
  }

  private static long crc(String key, String value) {
    return new Crc64().update(bytes(key)).update(bytes(value)).value();
  }

  /** Downloads a backup's files to every store with a key rewrite, and ingests them. */
  private static void restore(
      List<File> files, StorageBackend storage, CipherInfo cipher, String from, String to) {
    for (File file : files) {
      Region region = stores.regionOf(KeyCodec.encode(bytes(to))).getRegion();
      UUID uuid = UUID.randomUUID();
      SSTMeta meta =
          SSTMeta.newBuilder()
              .setUuid(
                  ByteString.copyFrom(
                      ByteBuffer.allocate(16)
                          .putLong(uuid.getMostSignificantBits())
                          .putLong(uuid.getLeastSignificantBits())
                          .flip()))
              .setCfName(file.getCf())
              .setLength(file.getSize())
              .setRegionId(region.getId())
              .setRegionEpoch(region.getRegionEpoch())
              .setCipherIv(file.getCipherIv())
              .setRange(Range.newBuilder().setStart(string(to)).setEnd(string(to + "~")))
              .build();
      DownloadRequest download =
          DownloadRequest.newBuilder()
              .setSst(meta)
              .setName(file.getName())
              .setCipherInfo(cipher)
              .setRequestType(DownloadRequestType.Keyspace)
              .setRewriteRule(
                  RewriteRule.newBuilder()
                      .setOldKeyPrefix(string(from))
                      .setNewKeyPrefix(string(to)))
              .setStorageBackend(storage)
              .build();
      Range range = Range.getDefaultInstance();
      for (StoreNode node : stores.nodes()) {
        DownloadResponse response =
            ImportSSTGrpc.newBlockingStub(stores.channel(node.storeId())).download(download);
        assertThat(response.getError().getMessage()).isEmpty();
        range = response.getRange();
      }
      SSTMeta renamed =
          meta.toBuilder()
              .setRange(
                  Range.newBuilder()
                      .setStart(range.getStart().substring(0, range.getStart().size() - 8))
                      .setEnd(range.getEnd().substring(0, range.getEnd().size() - 8)))
              .build();
      byte[] key = KeyCodec.encode(bytes(to));
      IngestResponse response =
          ImportSSTGrpc.newBlockingStub(stores.channel(stores.leaderStore(key)))
              .multiIngest(
                  MultiIngestRequest.newBuilder()
                      .setContext(stores.leader(key))
                      .addSsts(renamed)
                      .build());
      assertThat(response.hasError()).as(response.getError().getMessage()).isFalse();
    }
  }

  private static String get(String key) {
    byte[] encoded = KeyCodec.encode(bytes(key));
    return stores
        .get(stores.leader(encoded), bytes(key), stores.pd.timestamp())
        .getValue()
        .toStringUtf8();
  }

  @Test
  void aBackupIsASnapshotAtItsTimestamp() throws Exception {
    put("a1", "old");
    put("a1", "1");
    put("a2", LONG_VALUE);
    put("a3", "3");
    long ts = stores.pd.timestamp();
    put("a1", "later");
    BackupRequest request =
        request("a", "b", ts, "full").setCompressionType(CompressionType.LZ4).build();
    List<BackupResponse> responses = backUpAll(request);
    assertThat(responses).hasSize(1); // Only the leader's store responds.
    assertThat(responses.getFirst().getStartKey().toStringUtf8()).isEqualTo("a");
    assertThat(responses.getFirst().getEndKey().toStringUtf8()).isEqualTo("b");
    List<File> files = files(responses);
    assertThat(files).extracting(File::getCf).containsExactly("default", "write");
    assertThat(files).extracting(File::getTotalKvs).containsExactly(1L, 2L);
    assertThat(files.stream().mapToLong(File::getTotalBytes).sum()).isEqualTo(6 + 300 + 2);
    assertThat(files.getFirst().getCrc64Xor() ^ files.getLast().getCrc64Xor())
        .isEqualTo(crc("a1", "1") ^ crc("a2", LONG_VALUE) ^ crc("a3", "3"));
    for (File file : files) {
      byte[] stored = Files.readAllBytes(directory.resolve("full").resolve(file.getName()));
      assertThat(stored).hasSize((int) file.getSize());
      assertThat(MessageDigest.getInstance("SHA-256").digest(stored))
          .isEqualTo(file.getSha256().toByteArray());
    }
    restore(files, request.getStorageBackend(), CipherInfo.getDefaultInstance(), "a", "A");
    assertThat(get("A1")).isEqualTo("1");
    assertThat(get("A2")).isEqualTo(LONG_VALUE);
  }

  @Test
  void anEncryptedBackupRestoresOnlyWithItsKey() throws Exception {
    put("e1", LONG_VALUE);
    CipherInfo cipher =
        CipherInfo.newBuilder()
            .setCipherType(EncryptionMethod.AES256_CTR)
            .setCipherKey(string("k".repeat(32)))
            .build();
    BackupRequest request =
        request("e", "f", stores.pd.timestamp(), "secret").setCipherInfo(cipher).build();
    List<File> files = files(backUpAll(request));
    assertThat(files).extracting(File::getTotalKvs).as("counted once").containsExactly(1L, 0L);
    restore(files, request.getStorageBackend(), cipher, "e", "E");
    assertThat(get("E1")).isEqualTo(LONG_VALUE);
    DownloadRequest wrong =
        DownloadRequest.newBuilder()
            .setSst(
                SSTMeta.newBuilder()
                    .setRegionId(stores.pd.anyRegion().getId())
                    .setUuid(ByteString.copyFrom(new byte[16]))
                    .setCipherIv(files.getFirst().getCipherIv())
                    .setCfName("default"))
            .setName(files.getFirst().getName())
            .setCipherInfo(cipher.toBuilder().setCipherKey(string("x".repeat(32))))
            .setStorageBackend(request.getStorageBackend())
            .build();
    DownloadResponse rejected =
        ImportSSTGrpc.newBlockingStub(stores.channel(stores.leaderStore(bytes("e"))))
            .download(wrong);
    assertThat(rejected.getError().getMessage()).contains("Bad table magic number");
  }

  @Test
  void incrementalBackupContainsOnlyChanges() throws Exception {
    put("i1", "1");
    put("i2", "2");
    put("i3", "3");
    long first = stores.pd.timestamp();
    put("i1", "new");
    put("i1", "newest");
    stores.delete(bytes("i2"));
    long second = stores.pd.timestamp();
    List<File> files =
        files(backUpAll(request("i", "j", second, "more").setStartVersion(first).build()));
    assertThat(files).hasSize(1);
    assertThat(files.getFirst().getTotalKvs()).isEqualTo(2);
    assertThat(files.getFirst().getCrc64Xor()).isEqualTo(crc("i1", "newest") ^ crc("i2", ""));
    assertThat(files(backUpAll(request("i", "j", second, "all").build())).getFirst().getTotalKvs())
        .isEqualTo(2); // The deleted key is not counted.
  }

  @Test
  void emptyRangeGetsAResponseWithoutFiles() throws Exception {
    List<BackupResponse> responses =
        backUpAll(
            request("", "", stores.pd.timestamp(), "empty")
                .addSubRanges(
                    KeyRange.newBuilder().setStartKey(string("x1")).setEndKey(string("x2")))
                .addSubRanges(
                    KeyRange.newBuilder().setStartKey(string("x3")).setEndKey(string("x4")))
                .build());
    assertThat(responses).hasSize(2).allMatch(response -> response.getFilesCount() == 0);
    assertThat(responses)
        .extracting(response -> response.getStartKey().toStringUtf8())
        .containsExactlyInAnyOrder("x1", "x3");
  }

  @Test
  void aLockFailsTheRegionsBackup() throws Exception {
    long start = stores.prewrite(bytes("l1"), "1");
    BackupRequest request = request("l", "m", stores.pd.timestamp(), "locked").build();
    List<BackupResponse> responses = backUpAll(request);
    assertThat(responses).hasSize(1);
    BackupResponse locked = responses.getFirst();
    assertThat(locked.getError().getKvError().getLocked().getLockVersion()).isEqualTo(start);
    assertThat(locked.getStartKey()).isEmpty();
    stores.commit(bytes("l1"), start);
    assertThat(files(backUpAll(request))).isEmpty(); // The key was committed after the backup ts.
  }

  @Test
  void aLargeRegionMakesSeveralFiles() throws Exception {
    for (int i = 0; i < 4; i++) {
      put("p" + i, "v".repeat(150_000));
    }
    List<BackupResponse> responses =
        backUpAll(request("p", "q", stores.pd.timestamp(), "parts").build());
    assertThat(files(responses)).hasSize(8);
    assertThat(responses).extracting(BackupResponse::getStartKey).startsWith(string("p"));
    for (int i = 1; i < 4; i++) {
      assertThat(responses.get(i).getStartKey())
          .isEqualTo(string("p" + i))
          .isEqualTo(responses.get(i - 1).getEndKey());
    }
  }

  @Test
  void eachStoreBacksUpTheRegionsThatItLeads() throws Exception {
    byte[] splitKey = bytes("s5");
    Context before = stores.leader(KeyCodec.encode(splitKey)).build();
    SplitRegionResponse split =
        stores
            .tikv(stores.leaderStore(splitKey))
            .splitRegion(
                SplitRegionRequest.newBuilder()
                    .setContext(before)
                    .addSplitKeys(ByteString.copyFrom(splitKey))
                    .addSplitKeys(string("t5"))
                    .addSplitKeys(string("t7"))
                    .build());
    assertThat(split.getRegionsList())
        .as("the response lists the original region and the new ones")
        .hasSize(4)
        .extracting(Region::getId)
        .contains(before.getRegionId())
        .doesNotHaveDuplicates();
    byte[] left = KeyCodec.encode(bytes("s1"));
    byte[] right = KeyCodec.encode(bytes("s6"));
    stores.transferLeader(right, stores.followerStore(left));
    List<BackupResponse> all = backUpAll(request("s", "t", stores.pd.timestamp(), "split").build());
    assertThat(all)
        .extracting(response -> response.getStartKey().toStringUtf8())
        .containsExactlyInAnyOrder("s", "s5");
    assertThat(backUp(stores.leaderStore(left), request("s5", "t", 1, "split").build())).isEmpty();
  }

  /** Such boundaries can come from an operator's split or from earlier RawKV data. */
  @Test
  void regionBoundariesMayBeUnencodedKeys() throws Exception {
    put("w1", "1");
    put("w2", "2");
    put("w3", "3");
    byte[] key = KeyCodec.encode(bytes("w1"));
    SplitRegionResponse split =
        stores
            .tikv(stores.leaderStore(key))
            .splitRegion(
                SplitRegionRequest.newBuilder()
                    .setContext(stores.leader(key))
                    .setIsRawKv(true)
                    .addSplitKeys(string("w2"))
                    .addSplitKeys(string("w2\0"))
                    .addSplitKeys(string("w2x"))
                    .build());
    assertThat(split.getRegionsList()).hasSize(4);
    BackupRequest request = request("w", "x", stores.pd.timestamp(), "cut").build();
    List<BackupResponse> all =
        await()
            .atMost(Duration.ofSeconds(40))
            .until(
                () -> backUpAll(request),
                responses -> responses.size() == 3); // Wait until each region has a leader.
    assertThat(files(all)).extracting(File::getTotalKvs).containsExactlyInAnyOrder(1L, 1L, 1L);
    assertThat(all)
        .extracting(response -> response.getStartKey().toStringUtf8())
        .as("one region's range holds no encodable key")
        .containsExactlyInAnyOrder("w", "w2", "w2x");
    assertThat(all)
        .extracting(response -> response.getEndKey().toStringUtf8())
        .containsExactlyInAnyOrder("w2", "w2x", "x");
  }

  @Test
  void rawKvDataIsBackedUpUnchanged() throws Exception {
    byte[] key = bytes("\1raw");
    stores
        .tikv(stores.leaderStore(key))
        .rawPut(
            RawPutRequest.newBuilder()
                .setContext(stores.leader(key))
                .setKey(ByteString.copyFrom(key))
                .setValue(string("1"))
                .build());
    BackupRequest request = request("\1", "\2", 0, "raw").setIsRawKv(true).setCf("default").build();
    List<File> files = files(backUpAll(request));
    assertThat(files).hasSize(1);
    assertThat(files.getFirst().getCrc64Xor()).isEqualTo(crc("\1raw", "1"));
    assertThatThrownBy(() -> backUpAll(request.toBuilder().setCf("no").build()))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining("UNKNOWN");
  }

  @Test
  @Tag("night")
  void rowsThatGcKeepsAreReadBelowTheSafePoint(@TempDir Path dataDir) throws Exception {
    Map<String, String> settings =
        Map.of(
            "backup.sst-max-size",
            "1KB",
            "gc.enable-compaction-filter",
            "false",
            "gc.auto-compaction.redundant-rows-threshold",
            "1");
    try (StoreGroup single = new StoreGroup(dataDir, 1, settings)) {
      for (String key : List.of("a", "a", "b", "c")) {
        single.commit(bytes(key), single.prewrite(bytes(key), "v".repeat(70_000)));
      }
      BackupRequest request = request("a", "d", single.pd.timestamp(), "collected").build();
      single.pd.safePoint = single.pd.timestamp() + 1;
      long store = single.leaderStore(bytes("a"));
      MvccGetByKeyRequest versions =
          MvccGetByKeyRequest.newBuilder()
              .setContext(single.leader(bytes("a")))
              .setKey(string("a"))
              .build();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> single.tikv(store).mvccGetByKey(versions).getInfo().getWritesCount() == 1);

      List<BackupResponse> responses = new ArrayList<>();
      BackupGrpc.newBlockingStub(single.channel(store))
          .backup(request)
          .forEachRemaining(responses::add);
      assertThat(files(responses).stream().mapToLong(File::getTotalKvs).sum()).isEqualTo(3);
    }
  }

  @Test
  void largeRawBackupIsSplitIntoSeveralFiles() throws Exception {
    long expected = 0;
    for (int i = 0; i < 12; i++) {
      String key = "\3raw" + i;
      String value = "v".repeat(i % 4 == 0 ? 70_000 : 30_000);
      stores
          .tikv(stores.leaderStore(bytes(key)))
          .rawPut(
              RawPutRequest.newBuilder()
                  .setContext(stores.leader(bytes(key)))
                  .setKey(string(key))
                  .setValue(string(value))
                  .build());
      expected ^= crc(key, value);
    }
    List<File> files =
        files(backUpAll(request("\3", "\4", 0, "raws").setIsRawKv(true).setCf("default").build()));
    assertThat(files).hasSizeGreaterThan(2);
    assertThat(files.stream().mapToLong(File::getCrc64Xor).reduce(0, (a, b) -> a ^ b))
        .isEqualTo(expected);
  }

  @Test
  void aRegionIsReadToItsEndBeforeTheFirstUpload() throws Exception {
    for (int i = 0; i < 3; i++) {
      put("\5slow" + i, "v".repeat(110_000));
    }
    CompletableFuture<Long> stagedFileCount = new CompletableFuture<>();
    HttpServer bucket = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    bucket.createContext(
        "/",
        upload -> {
          try (upload;
              Stream<Path> files =
                  Files.find(directory, 4, (file, _) -> file.getParent().endsWith("backup"))) {
            stagedFileCount.complete(files.count());
            upload.getRequestBody().transferTo(OutputStream.nullOutputStream());
            upload.sendResponseHeaders(200, -1);
          }
        });
    bucket.start();
    try {
      BackupRequest.Builder request = request("\5", "\6", stores.pd.timestamp(), "slow");
      request
          .getStorageBackendBuilder()
          .getS3Builder()
          .setEndpoint("http://127.0.0.1:" + bucket.getAddress().getPort())
          .setRegion("test")
          .setBucket("test")
          .setForcePathStyle(true)
          .setAccessKey("test")
          .setSecretAccessKey("test");
      assertThat(files(backUpAll(request.build()))).hasSize(6);
      assertThat(stagedFileCount).isCompletedWithValue(6L);
    } finally {
      bucket.stop(0);
    }
  }

  @Test
  void aMissingStorageGivesTheErrorThatBrExpects() throws Exception {
    StorageBackend none =
        StorageBackend.newBuilder()
            .setLocal(Local.newBuilder().setPath(directory + "/none"))
            .build();
    BackupRequest request = request("a", "b", 1, "full").setStorageBackend(none).build();
    long store = stores.leaderStore(bytes("a"));
    assertThat(backUp(store, request).getFirst().getError().getMsg()).contains("Io", "NotFound");
    StorageBackend other = StorageBackend.newBuilder().setHdfs(HDFS.getDefaultInstance()).build();
    assertThat(
            backUp(store, request.toBuilder().setStorageBackend(other).build())
                .getFirst()
                .getError()
                .getMsg())
        .contains("HDFS");
  }
}
