package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.backup.Local;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.debugpb.GetRequest;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadRequestType;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.DuplicateDetectRequest;
import io.rutile.proto.importsstpb.DuplicateDetectResponse;
import io.rutile.proto.importsstpb.GetModeRequest;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.IngestResponse;
import io.rutile.proto.importsstpb.KvPair;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.RawWriteBatch;
import io.rutile.proto.importsstpb.RawWriteRequest;
import io.rutile.proto.importsstpb.RawWriteResponse;
import io.rutile.proto.importsstpb.RewriteRule;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.SuspendImportRPCRequest;
import io.rutile.proto.importsstpb.SwitchMode;
import io.rutile.proto.importsstpb.SwitchModeRequest;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.importsstpb.WriteResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The SST import calls of ADD INDEX and IMPORT INTO, on three stores. */
class ImportTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String LONG_VALUE = "v".repeat(256);

  @TempDir static Path directory;

  private static StoreGroup stores;

  @BeforeAll
  static void start() throws Exception {
    stores = new StoreGroup(directory, 3, Map.of());
  }

  @AfterAll
  static void stop() throws Exception {
    stores.close();
  }

  private static ImportSSTGrpc.ImportSSTBlockingStub blocking(long storeId) {
    return ImportSSTGrpc.newBlockingStub(stores.channel(storeId));
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** The metadata of new SST files for the region of {@code first}. */
  private static SSTMeta meta(String first, String last) {
    Region region = stores.regionOf(encoded(first)).getRegion();
    UUID uuid = UUID.randomUUID();
    byte[] id =
        ByteBuffer.allocate(16)
            .putLong(uuid.getMostSignificantBits())
            .putLong(uuid.getLeastSignificantBits())
            .array();
    return SSTMeta.newBuilder()
        .setUuid(ByteString.copyFrom(id))
        .setRegionId(region.getId())
        .setRegionEpoch(region.getRegionEpoch())
        .setRange(
            Range.newBuilder()
                .setStart(ByteString.copyFrom(encoded(first)))
                .setEnd(ByteString.copyFrom(encoded(last))))
        .build();
  }

  private static byte[] encoded(String key) {
    return KeyCodec.encode(key.getBytes(StandardCharsets.UTF_8));
  }

  private static Pair pair(String key, String value) {
    return Pair.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }

  /** Sends the chunks as one stream; throws if it ends with an error status. */
  private static List<SSTMeta> write(long storeId, WriteRequest... chunks) {
    CompletableFuture<List<SSTMeta>> metas = new CompletableFuture<>();
    StreamObserver<WriteRequest> stream =
        ImportSSTGrpc.newStub(stores.channel(storeId))
            .write(result(metas, WriteResponse::getMetasList));
    for (WriteRequest chunk : chunks) {
      stream.onNext(chunk);
    }
    stream.onCompleted();
    return metas.join();
  }

  private static <R, T> StreamObserver<R> result(
      CompletableFuture<T> result, Function<R, T> value) {
    return new StreamObserver<>() {
      @Override
      public void onNext(R response) {
        result.complete(value.apply(response));
      }

      @Override
      public void onError(Throwable failure) {
        result.completeExceptionally(failure);
      }

      @Override
      public void onCompleted() {}
    };
  }

  private static WriteRequest metaChunk(SSTMeta meta) {
    return WriteRequest.newBuilder().setMeta(meta).build();
  }

  private static WriteRequest batch(long commitTs, Pair... pairs) {
    return WriteRequest.newBuilder()
        .setBatch(WriteBatch.newBuilder().setCommitTs(commitTs).addAllPairs(List.of(pairs)))
        .build();
  }

  private static Error ingest(Context context, List<SSTMeta> files) {
    IngestResponse response =
        blocking(context.getPeer().getStoreId())
            .multiIngest(
                MultiIngestRequest.newBuilder().setContext(context).addAllSsts(files).build());
    return response.getError();
  }

  private static String get(String key, long version) {
    byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
    return stores.get(stores.leader(encoded(key)), bytes, version).getValue().toStringUtf8();
  }

  private static Stream<Path> files(long storeIndex) throws Exception {
    try (Stream<Path> all = Files.list(directory.resolve("store" + storeIndex).resolve("import"))) {
      return all.filter(Files::isRegularFile).toList().stream();
    }
  }

  private static boolean isStaged(int storeIndex, SSTMeta meta) throws Exception {
    ByteBuffer uuid = meta.getUuid().asReadOnlyByteBuffer();
    String name = new UUID(uuid.getLong(), uuid.getLong()).toString();
    try (Stream<Path> files = files(storeIndex)) {
      return files.anyMatch(file -> file.getFileName().toString().startsWith(name));
    }
  }

  @Test
  void filesWrittenToAllStoresAreIngestedByEveryReplica() throws Exception {
    SSTMeta meta = meta("t_a", "t_c");
    long ts = stores.pd.timestamp();
    List<SSTMeta> files = List.of();
    for (StoreNode node : stores.nodes()) {
      files =
          write(
              node.storeId(),
              metaChunk(meta),
              batch(ts, pair("t_a", "1"), pair("t_b", LONG_VALUE)),
              batch(ts, pair("t_c", "v".repeat(255))));
      assertThat(files).extracting(SSTMeta::getCfName).containsExactly("default", "write");
    }
    Context leader = stores.leader(encoded("t_a")).build();
    assertThat(ingest(leader, files)).isEqualTo(Error.getDefaultInstance());
    // Retry, like a client that lost the response.
    Error again = ingest(leader, files);
    assertThat(again.hasStaleCommand() || again.equals(Error.getDefaultInstance())).isTrue();
    for (StoreNode node : stores.nodes()) {
      stores.transferLeader(encoded("t_a"), node.storeId());
      await().atMost(TIMEOUT).until(() -> get("t_a", ts).equals("1"));
      assertThat(get("t_b", ts)).isEqualTo(LONG_VALUE);
      assertThat(get("t_c", ts)).hasSize(255);
      assertThat(get("t_a", ts - 1)).isEmpty();
    }
    for (int i = 0; i < 3; i++) {
      int store = i;
      await().atMost(TIMEOUT).until(() -> !isStaged(store, meta));
    }
  }

  @Test
  void theLeaderSendsFilesThatAReplicaLacks() {
    long leader = stores.leaderStore(encoded("u_a"));
    long ts = stores.pd.timestamp();
    List<SSTMeta> files =
        write(leader, metaChunk(meta("u_a", "u_a")), batch(ts, pair("u_a", LONG_VALUE)));
    assertThat(ingest(stores.leader(encoded("u_a")).build(), files))
        .isEqualTo(Error.getDefaultInstance());
    stores.transferLeader(encoded("u_a"), stores.followerStore(encoded("u_a")));
    await().atMost(TIMEOUT).until(() -> get("u_a", ts).equals(LONG_VALUE));
  }

  /**
   * The stopped store's replica gets a snapshot when it returns. The third store has its own data
   * keys.
   */
  @Test
  void aStoppedStoreDoesNotBlockIngest() throws Exception {
    StoreGroup sharedGroup = stores;
    Path masterKey = Files.writeString(directory.resolve("master.key"), "5a".repeat(32));
    Map<String, String> encrypted =
        Map.of(
            "security.encryption.data-encryption-method", "aes128-ctr",
            "security.encryption.master-key.type", "file",
            "security.encryption.master-key.path", masterKey.toString());
    try (StoreGroup group = new StoreGroup(directory.resolve("gone"), 3, encrypted)) {
      stores = group;
      byte[] key = encoded("g");
      long leader = group.leaderStore(key);
      List<StoreNode> followers =
          group.nodes().stream().filter(node -> node.storeId() != leader).toList();
      followers.getFirst().close();
      long ts = group.pd.timestamp();
      List<SSTMeta> files = write(leader, metaChunk(meta("g", "g")), batch(ts, pair("g", "1")));
      assertThat(ingest(group.leader(key).build(), files)).isEqualTo(Error.getDefaultInstance());
      assertThat(get("g", ts)).isEqualTo("1");
      DebugGrpc.DebugBlockingStub replica =
          DebugGrpc.newBlockingStub(group.channel(followers.getLast().storeId()));
      byte[] stored = KeyCodec.dataKey(KeyCodec.appendTimestamp(key, ts));
      GetRequest record =
          GetRequest.newBuilder()
              .setDb(DB.KV)
              .setCf("write")
              .setKey(ByteString.copyFrom(stored))
              .build();
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> !replica.get(record).getValue().isEmpty());
    } finally {
      stores = sharedGroup;
    }
  }

  @Test
  void ingestErrorsMatchTikv() {
    byte[] key = encoded("w");
    Context leader = stores.leader(key).build();
    SSTMeta unsent = meta("w", "w").toBuilder().setCfName("write").build();
    Error missing = ingest(leader, List.of(unsent));
    assertThat(missing.hasStaleCommand()).isTrue();
    assertThat(missing.getMessage()).contains("would be ingested doest not exist");
    Error follower =
        ingest(stores.context(key, stores.followerStore(key)).build(), List.of(unsent));
    assertThat(follower.hasNotLeader()).isTrue();
    RegionEpoch old = unsent.getRegionEpoch().toBuilder().setConfVer(1).build();
    Error stale = ingest(leader, List.of(unsent.toBuilder().setRegionEpoch(old).build()));
    assertThat(stale.getEpochNotMatch().getCurrentRegionsCount()).isPositive();
    // Clients send an empty request to check that the store supports the call.
    blocking(stores.leaderStore(key)).multiIngest(MultiIngestRequest.getDefaultInstance());
  }

  @Test
  void importedRawKvDataIsReadable() {
    byte[] key = "raw".getBytes(StandardCharsets.UTF_8);
    Region region = stores.regionOf(key).getRegion();
    SSTMeta meta =
        meta("raw", "raw").toBuilder()
            .setRegionId(region.getId())
            .setRange(Range.newBuilder().setStart(bytes("raw")).setEnd(bytes("raw")))
            .build();
    long leader = stores.leaderStore(key);
    CompletableFuture<List<SSTMeta>> metas = new CompletableFuture<>();
    StreamObserver<RawWriteRequest> stream =
        ImportSSTGrpc.newStub(stores.channel(leader))
            .rawWrite(result(metas, RawWriteResponse::getMetasList));
    stream.onNext(RawWriteRequest.newBuilder().setMeta(meta).build());
    stream.onNext(
        RawWriteRequest.newBuilder()
            .setBatch(RawWriteBatch.newBuilder().addPairs(pair("raw", "1")))
            .build());
    stream.onCompleted();
    assertThat(ingest(stores.leader(key).build(), metas.join()))
        .isEqualTo(Error.getDefaultInstance());
    CompletableFuture<List<SSTMeta>> deletions = new CompletableFuture<>();
    StreamObserver<RawWriteRequest> another =
        ImportSSTGrpc.newStub(stores.channel(leader))
            .rawWrite(result(deletions, RawWriteResponse::getMetasList));
    another.onNext(
        RawWriteRequest.newBuilder()
            .setMeta(meta.toBuilder().setUuid(bytes("d".repeat(16))))
            .build());
    another.onNext(
        RawWriteRequest.newBuilder()
            .setBatch(
                RawWriteBatch.newBuilder()
                    .addPairs(Pair.newBuilder().setKey(bytes("raw")).setOp(Pair.OP.Delete)))
            .build());
    another.onCompleted();
    assertThat(deletions.join()).as("files of deletions only").isEmpty();
    RawGetRequest get =
        RawGetRequest.newBuilder().setContext(stores.leader(key)).setKey(bytes("raw")).build();
    assertThat(stores.tikv(leader).rawGet(get).getValue().toStringUtf8()).isEqualTo("1");
  }

  /** BR's PITR restores the schema in this way, writing MVCC records directly. */
  @Test
  void mvccRecordsCanBeWrittenThroughRawKv() {
    long ts = stores.pd.timestamp();
    Context leader = stores.leader(encoded("m_1")).build();
    byte[] versioned = KeyCodec.encode("m_1".getBytes(StandardCharsets.UTF_8), ts);
    for (String cf : List.of("default", "write")) {
      byte[] content =
          cf.equals("default")
              ? LONG_VALUE.getBytes(StandardCharsets.UTF_8)
              : new Write(WriteType.PUT, ts, null).encode();
      RawBatchPutResponse response =
          stores
              .tikv(leader.getPeer().getStoreId())
              .rawBatchPut(
                  RawBatchPutRequest.newBuilder()
                      .setContext(leader)
                      .setCf(cf)
                      .addPairs(
                          io.rutile.proto.kvrpcpb.KvPair.newBuilder()
                              .setKey(ByteString.copyFrom(versioned))
                              .setValue(ByteString.copyFrom(content)))
                      .build());
      assertThat(response.getError()).isEmpty();
      assertThat(response.hasRegionError()).isFalse();
    }
    assertThat(get("m_1", ts)).isEqualTo(LONG_VALUE);
  }

  /** A staged import file serves as the backup file. */
  @Test
  void downloadRewritesKeyPrefixes() throws Exception {
    long ts = stores.pd.timestamp();
    long leader = stores.leaderStore(encoded("old_1"));
    List<SSTMeta> files =
        write(
            leader,
            metaChunk(meta("old_1", "old_3")),
            batch(ts, pair("old_1", "1"), pair("old_2", "2"), pair("old_3", "3")));
    Path backup = Files.createDirectories(directory.resolve("backup"));
    int index = stores.nodes().stream().map(StoreNode::storeId).toList().indexOf(leader);
    String uuid = new UUID(0, 0) + "";
    try (Stream<Path> staged = files(index)) {
      Path file =
          staged
              .filter(path -> path.toString().endsWith("_write_2.sst"))
              .max(Comparator.comparingLong(path -> path.toFile().lastModified()))
              .orElseThrow();
      Files.copy(file, backup.resolve(uuid));
    }
    SSTMeta target =
        meta("new_1", "new_2").toBuilder()
            .setCfName("write")
            .setRange(Range.newBuilder().setStart(bytes("new_1")).setEnd(bytes("new_2~")))
            .build();
    DownloadRequest request =
        DownloadRequest.newBuilder()
            .setSst(target)
            .setName(uuid)
            .setRequestType(DownloadRequestType.Keyspace)
            .setRewriteRule(
                RewriteRule.newBuilder()
                    .setOldKeyPrefix(bytes("old_"))
                    .setNewKeyPrefix(bytes("new_")))
            .setStorageBackend(
                StorageBackend.newBuilder().setLocal(Local.newBuilder().setPath(backup.toString())))
            .build();
    for (StoreNode node : stores.nodes()) {
      DownloadResponse response = blocking(node.storeId()).download(request);
      assertThat(response.getError().getMessage()).isEmpty();
      assertThat(response.getRange().getStart().toByteArray())
          .isEqualTo(KeyCodec.encode("new_1".getBytes(StandardCharsets.UTF_8), ts));
      assertThat(response.getRange().getEnd().toByteArray())
          .isEqualTo(KeyCodec.encode("new_2".getBytes(StandardCharsets.UTF_8), ts));
    }
    SSTMeta downloaded = target.toBuilder().setRange(meta("new_1", "new_2").getRange()).build();
    assertThat(ingest(stores.leader(encoded("new_1")).build(), List.of(downloaded)))
        .isEqualTo(Error.getDefaultInstance());
    assertThat(get("new_2", ts)).isEqualTo("2");
    assertThat(get("new_3", ts)).isEmpty();
    assertThat(files).hasSize(1);
    assertThat(downloadError(leader, request.toBuilder().setName("../" + uuid)))
        .contains("InvalidSSTPath");
    assertThat(downloadError(leader, request.toBuilder().setName("none"))).contains("NotFound");
    assertThat(downloadError(leader, request.toBuilder().setSst(target.toBuilder().setLength(7))))
        .contains("FileCorrupted");
    SSTMeta elsewhere =
        target.toBuilder()
            .setRange(Range.newBuilder().setStart(bytes("new_8")).setEnd(bytes("new_9")))
            .build();
    assertThat(
            blocking(leader).download(request.toBuilder().setSst(elsewhere).build()).getIsEmpty())
        .isTrue();
    SSTMeta shared = target.toBuilder().setUuid(bytes("s".repeat(16))).build();
    List<DownloadResponse> both =
        Stream.of(1, 2)
            .parallel()
            .map(time -> blocking(leader).download(request.toBuilder().setSst(shared).build()))
            .toList();
    assertThat(both.getFirst().getError().getMessage()).isEmpty();
    assertThat(both.getFirst()).isEqualTo(both.getLast());
  }

  private static String downloadError(long store, DownloadRequest.Builder request) {
    return blocking(store).download(request.build()).getError().getMessage();
  }

  private static void assertRejected(String message, WriteRequest... chunks) {
    assertThatThrownBy(() -> write(stores.leaderStore(encoded("x")), chunks))
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> {
              assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNKNOWN);
              assertThat(e.getStatus().getDescription()).contains(message);
            });
  }

  @Test
  void rejectedWriteStreamsLeaveNoTemporaryFiles() throws Exception {
    SSTMeta meta = meta("x", "x");
    RegionEpoch epoch = meta.getRegionEpoch();
    RegionEpoch later = epoch.toBuilder().setVersion(epoch.getVersion() + 1).build();
    RegionEpoch earlier = epoch.toBuilder().setConfVer(epoch.getConfVer() - 1).build();
    assertRejected("RequestTooNew", metaChunk(meta.toBuilder().setRegionEpoch(later).build()));
    assertRejected("RequestTooOld", metaChunk(meta.toBuilder().setRegionEpoch(earlier).build()));
    assertRejected("RequestTooOld", metaChunk(meta.toBuilder().setRegionId(999).build()));
    assertRejected(
        "Keys must be added in strict ascending order",
        metaChunk(meta),
        batch(1, pair("x2", "1"), pair("x1", "1")));
    assertRejected("InvalidChunk", batch(1, pair("x", "1")));
    assertRejected("BadFormat", metaChunk(meta), batch(0, pair("x", "1")));
    for (int i = 0; i < 3; i++) {
      try (Stream<Path> leftovers = Files.list(directory.resolve("store" + i + "/import/.temp"))) {
        assertThat(leftovers).isEmpty();
      }
    }
  }

  /** An empty pair takes two bytes on the wire, but the decoded chunk would take gigabytes. */
  @Test
  void aChunkOfTooManyPairsIsRejectedBeforeItIsDecoded() {
    WriteBatch.Builder pairs = WriteBatch.newBuilder().setCommitTs(1);
    pairs.addAllPairs(Collections.nCopies(10_000_000, Pair.getDefaultInstance()));
    WriteRequest chunk = WriteRequest.newBuilder().setBatch(pairs).build();
    assertThatThrownBy(
            () -> write(stores.leaderStore(encoded("x")), metaChunk(meta("x", "x")), chunk))
        .hasMessageContaining("INVALID_ARGUMENT: request is too large");
    // The stores share this JVM, and such a chunk can stall them for an election timeout.
    await()
        .atMost(TIMEOUT)
        .until(
            () -> !stores.get(stores.leader(encoded("x")), new byte[] {'x'}, 1).hasRegionError());
  }

  @Test
  void duplicatesAreFound() {
    long before = stores.pd.timestamp();
    List<Long> commits = new ArrayList<>();
    for (String value : List.of("old", LONG_VALUE)) {
      long ts = stores.pd.timestamp();
      commits.add(ts);
      long leader = stores.leaderStore(encoded("y"));
      List<SSTMeta> files =
          write(
              leader, metaChunk(meta("y", "z")), batch(ts, pair("y", value), pair("z" + ts, "1")));
      assertThat(ingest(stores.leader(encoded("y")).build(), files))
          .isEqualTo(Error.getDefaultInstance());
    }
    List<KvPair> found = duplicates(before);
    assertThat(found).extracting(KvPair::getCommitTs).isEqualTo(commits.reversed());
    assertThat(found).extracting(pair -> pair.getKey().toStringUtf8()).containsOnly("y");
    assertThat(found.getFirst().getValue().toStringUtf8()).isEqualTo(LONG_VALUE);
    assertThat(duplicates(commits.getFirst())).hasSize(2);
    assertThat(duplicates(commits.getLast())).isEmpty();
  }

  private static List<KvPair> duplicates(long minCommitTs) {
    List<KvPair> found = new ArrayList<>();
    Context context = stores.leader(encoded("y")).build();
    Iterator<DuplicateDetectResponse> responses =
        blocking(context.getPeer().getStoreId())
            .duplicateDetect(
                DuplicateDetectRequest.newBuilder()
                    .setContext(context)
                    .setStartKey(bytes("y"))
                    .setMinCommitTs(minCommitTs)
                    .build());
    responses.forEachRemaining(response -> found.addAll(response.getPairsList()));
    return found;
  }

  @Test
  void importsCanBeSuspended() {
    byte[] key = encoded("v");
    long leader = stores.leaderStore(key);
    SuspendImportRPCRequest suspend =
        SuspendImportRPCRequest.newBuilder()
            .setShouldSuspendImports(true)
            .setDurationInSecs(60)
            .build();
    assertThat(blocking(leader).suspendImportRPC(suspend).getAlreadySuspended()).isFalse();
    assertThat(blocking(leader).suspendImportRPC(suspend).getAlreadySuspended()).isTrue();
    List<SSTMeta> files = write(leader, metaChunk(meta("v", "v")), batch(1, pair("v", "1")));
    Error busy = ingest(stores.leader(key).build(), files);
    assertThat(busy.getServerIsBusy().getBackoffMs()).isBetween(1L, 60_001L);
    blocking(leader).suspendImportRPC(SuspendImportRPCRequest.getDefaultInstance());
    assertThat(ingest(stores.leader(key).build(), files)).isEqualTo(Error.getDefaultInstance());
  }

  @Test
  void getModeReflectsSwitchMode() {
    long store = stores.nodes().getFirst().storeId();
    blocking(store).switchMode(SwitchModeRequest.newBuilder().setMode(SwitchMode.Import).build());
    assertThat(blocking(store).getMode(GetModeRequest.getDefaultInstance()).getMode())
        .isEqualTo(SwitchMode.Import);
    blocking(store).switchMode(SwitchModeRequest.getDefaultInstance());
    assertThat(blocking(store).getMode(GetModeRequest.getDefaultInstance()).getMode())
        .isEqualTo(SwitchMode.Normal);
  }
}
