package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.StatusException;
import io.rutile.base.codec.KeyCodec;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.backup.BackupGrpc;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.coprocessor.KeyRange;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.debugpb.ScanMvccRequest;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.importsstpb.WriteResponse;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitRole;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExtraOp;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.pdpb.BatchScanRegionsRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.ScanRegionsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.proto.tipb.AnalyzeReq;
import io.rutile.proto.tipb.AnalyzeType;
import io.rutile.proto.tipb.ChecksumRequest;
import io.rutile.proto.tipb.ChecksumResponse;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.SelectResponse;
import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every kind of request, at ten times its usual size or more, gets an answer or a clear refusal
 * from a store with a 512 MB heap, which then still serves. The store exits on OutOfMemoryError.
 */
@Tag("night")
@Timeout(600)
class LargeRequestsTest {
  private static final String QUOTA = "server.grpc-memory-pool-quota";
  private static final int MB = 1_000_000;
  private static final int DAG = 103;
  private static final int ANALYZE = 104;
  private static final int CHECKSUM = 105;
  private static final int TIDB_PAGE_ROWS = 50_000;
  private static final int CLIENTS = 4;

  private static final BlobTable LARGE = new BlobTable(101);
  private static final int LARGE_ROWS = 150;
  private static final BlobTable NARROW = new BlobTable(102);
  private static final int NARROW_ROWS = 100_000;
  private static final BlobTable HISTORY = new BlobTable(103);
  private static final int VERSIONS = 260;
  private static final BlobTable SCRATCH = new BlobTable(104);

  @TempDir private static Path directory;
  private static SmallHeapStore store;
  private static long beforeLoad;

  @BeforeAll
  static void load() {
    store = new SmallHeapStore(directory);
    for (BlobTable table : List.of(LARGE, NARROW, HISTORY, SCRATCH)) {
      store.splitAt(table.start());
    }
    beforeLoad = store.timestamp();
    for (int row = 0; row < LARGE_ROWS; row++) {
      store.put(List.of(LARGE.key(row)), BlobTable.row(row, MB));
    }
    for (int row = 0; row < NARROW_ROWS; row += 10_000) {
      store.put(NARROW.keys(row, row + 10_000), BlobTable.row(0, 1));
    }
    for (int version = 0; version < VERSIONS; version++) {
      store.put(List.of(HISTORY.start()), BlobTable.row(version, MB));
    }
  }

  @AfterEach
  void theStoreStillServes() {
    assertThat(store.playground.process().alive()).as(store.playground.process()::output).isTrue();
    store.put(List.of(SCRATCH.start()), BlobTable.row(0, 1));
  }

  @AfterAll
  static void stop() {
    store.close();
  }

  @Test
  void pagedQueriesOverLargeRowsAreAnswered() {
    concurrently(client ->
        assertThat(rows(LARGE, LARGE.plan(BlobTable.groupBy(BlobTable.BLOB)).addOutputOffsets(1)))
            .isEqualTo(LARGE_ROWS));
    concurrently(
        client -> assertThat(rows(LARGE, LARGE.plan().addOutputOffsets(1))).isEqualTo(LARGE_ROWS));
  }

  @Test
  void aWideTableIsAnswered() {
    DAGRequest.Builder plan = NARROW.plan();
    for (int column = 2; column < 102; column++) {
      plan.getExecutorsBuilder(0)
          .getTblScanBuilder()
          .addColumns(BlobTable.column(column + 1, MysqlType.NEW_DECIMAL));
      plan.addOutputOffsets(column);
    }
    assertThat(rows(NARROW, plan)).isEqualTo(NARROW_ROWS);
  }

  @Test
  void unpagedQueriesAreAnsweredIfTheirResultFits() {
    Expr tenfold = BlobTable.repeat(BlobTable.BLOB, 10);
    assertThat(rowsOf(query(LARGE, DAG, LARGE.plan(BlobTable.top(1, tenfold)).build()))).isOne();
    for (Executor step :
        List.of(
            BlobTable.groupBy(BlobTable.BLOB),
            BlobTable.top(LARGE_ROWS, BlobTable.BLOB),
            BlobTable.groupBy(BlobTable.repeat(BlobTable.BLOB, 200)))) {
      concurrently(client ->
          assertThat(query(LARGE, DAG, LARGE.plan(step).build()).getOtherError()).contains(QUOTA));
    }
  }

  @Test
  void batchedTasksThatDoNotFitAreReturnedToTheClient() {
    KeyRange tenRows = LARGE.range().toBuilder().setEnd(LARGE.key(10)).build();
    Request.Builder request =
        request(DAG, LARGE.plan().addOutputOffsets(1).build()).addRanges(tenRows);
    Context region = store.context(LARGE.start());
    for (int task = 0; task < 60; task++) {
      request
          .addTasksBuilder()
          .setTaskId(task)
          .addRanges(tenRows)
          .setRegionId(region.getRegionId())
          .setRegionEpoch(region.getRegionEpoch())
          .setPeer(region.getPeer());
    }
    assertThat(send(LARGE, request).getBatchResponsesList())
        .hasSize(60)
        .allMatch(task -> task.getData().size() > 10 * MB || task.hasRegionError());
  }

  @Test
  void analyzeAndChecksum() throws InvalidProtocolBufferException {
    AnalyzeReq.Builder analyze = AnalyzeReq.newBuilder().setTp(AnalyzeType.TypeFullSampling);
    analyze.getColReqBuilder().addColumnsInfo(BlobTable.column(2, MysqlType.BLOB)).setSampleRate(1);
    assertThat(query(LARGE, ANALYZE, analyze.build()).getOtherError()).contains(QUOTA);
    for (int column = 3; column < 300; column++) {
      analyze.getColReqBuilder().addColumnsInfo(BlobTable.column(column, MysqlType.LONG_LONG));
    }
    assertThat(query(NARROW, ANALYZE, analyze.build()).getData().size())
        .isGreaterThan(NARROW_ROWS * 300);
    analyze
        .setTp(AnalyzeType.TypeColumn)
        .getColReqBuilder()
        .setCmsketchDepth(50)
        .setCmsketchWidth(20_480);
    assertThat(query(NARROW, ANALYZE, analyze.build()).getOtherError()).contains(QUOTA);

    Response checksum = query(LARGE, CHECKSUM, ChecksumRequest.getDefaultInstance());
    assertThat(ChecksumResponse.parseFrom(checksum.getData()).getTotalKvs()).isEqualTo(LARGE_ROWS);
  }

  @Test
  void transactionalReads() {
    long now = store.timestamp();
    ScanRequest scan =
        ScanRequest.newBuilder().setStartKey(LARGE.start()).setVersion(now).setLimit(2560).build();
    concurrently(client ->
        assertThat(
                call(
                        LARGE,
                        context ->
                            store.tikv().kvScan(scan.toBuilder().setContext(context).build()))
                    .getError()
                    .getAbort())
            .contains(QUOTA));
    concurrently(client ->
        assertThat(
                call(
                        LARGE,
                        context ->
                            store
                                .tikv()
                                .kvScan(scan.toBuilder().setContext(context).setLimit(70).build()))
                    .getPairsCount())
            .isEqualTo(70));

    BatchGetRequest.Builder get =
        BatchGetRequest.newBuilder().setVersion(now).addAllKeys(LARGE.keys(0, LARGE_ROWS));
    assertThat(
            call(LARGE, context -> store.tikv().kvBatchGet(get.setContext(context).build()))
                .getError()
                .getAbort())
        .contains(QUOTA);
    get.clearKeys().addAllKeys(NARROW.keys(0, NARROW_ROWS));
    assertThat(
            call(NARROW, context -> store.tikv().kvBatchGet(get.setContext(context).build()))
                .getPairsCount())
        .isEqualTo(NARROW_ROWS);
    get.clearKeys().addAllKeys(Collections.nCopies(10 * MB, ByteString.copyFromUtf8("k")));
    assertThatThrownBy(() -> store.tikv().kvBatchGet(get.build())).hasMessageContaining(QUOTA);

    PessimisticLockRequest.Builder lock =
        PessimisticLockRequest.newBuilder()
            .setStartVersion(now)
            .setForUpdateTs(now)
            .setPrimaryLock(LARGE.start())
            .setReturnValues(true);
    LARGE
        .keys(0, LARGE_ROWS)
        .forEach(key -> lock.addMutationsBuilder().setOp(Op.PessimisticLock).setKey(key));
    assertThat(
            call(LARGE, context -> store.tikv().kvPessimisticLock(lock.setContext(context).build()))
                .getErrors(0)
                .getAbort())
        .contains(QUOTA);
  }

  @Test
  void rawReads() {
    ByteString key = ByteString.copyFromUtf8("raw");
    RawPutRequest.Builder put =
        RawPutRequest.newBuilder().setKey(key).setValue(BlobTable.row(0, 7 * MB));
    assertThat(
            store
                .call(key, context -> store.tikv().rawPut(put.setContext(context).build()))
                .hasRegionError())
        .isFalse();

    RawBatchGetRequest.Builder get =
        RawBatchGetRequest.newBuilder().addAllKeys(Collections.nCopies(5120, key));
    assertThat(
            store
                .call(key, context -> store.tikv().rawBatchGet(get.setContext(context).build()))
                .getRegionError()
                .getMessage())
        .contains(QUOTA);
    RawBatchScanRequest.Builder scan = RawBatchScanRequest.newBuilder().setEachLimit(10_240);
    IntStream.range(0, 100)
        .forEach(i -> scan.addRangesBuilder().setStartKey(key).setEndKey(key.concat(key)));
    assertThat(
            store
                .call(key, context -> store.tikv().rawBatchScan(scan.setContext(context).build()))
                .getRegionError()
                .getMessage())
        .contains(QUOTA);
  }

  @Test
  void aFrameOfLargeGetsAndPutsIsAnsweredItemByItem() throws Exception {
    ByteString key = ByteString.copyFromUtf8("frame");
    RawPutRequest put =
        RawPutRequest.newBuilder()
            .setContext(store.context(key))
            .setKey(key)
            .setValue(BlobTable.row(0, 6 * MB))
            .build();
    store.call(key, context -> store.tikv().rawPut(put));
    BatchCommandsRequest.Builder frame = BatchCommandsRequest.newBuilder();
    for (int id = 0; id < 1280; id++) {
      BatchCommandsRequest.Request.Builder item = frame.addRequestIds(id).addRequestsBuilder();
      if (id < 10) {
        item.setRawPut(put);
      } else {
        item.getRawGetBuilder().setContext(put.getContext()).setKey(key);
      }
    }
    var stream =
        TikvGrpc.newBlockingV2Stub(store.channel())
            .withMaxInboundMessageSize(Integer.MAX_VALUE)
            .batchCommands();
    stream.write(frame.build());
    stream.halfClose();
    int answered = 0;
    for (BatchCommandsResponse answer = stream.read(); answer != null; answer = stream.read()) {
      answered += answer.getResponsesCount();
    }
    assertThat(answered).isEqualTo(1280);
  }

  @Test
  void largeWrites() {
    ByteString value = BlobTable.row(0, 7 * MB);
    concurrently(24, client -> store.put(List.of(SCRATCH.key(1L + client)), value));
    PrewriteRequest tooLarge =
        store
            .prewrite(SCRATCH.keys(0, 8), value)
            .setContext(store.context(SCRATCH.start()))
            .build();
    concurrently(client ->
        assertThatThrownBy(() -> store.tikv().kvPrewrite(tooLarge)).hasMessageContaining(QUOTA));
    concurrently(client ->
        assertThatThrownBy(() ->
                store
                    .tikv()
                    .withCompression("gzip")
                    .rawPut(
                        RawPutRequest.newBuilder()
                            .setValue(ByteString.copyFrom(new byte[50 * MB]))
                            .build()))
            .hasMessageContaining(QUOTA));
  }

  @Test
  void manyLocksAreListedAndResolved() {
    int locks = 40_960;
    PrewriteRequest.Builder prewrite =
        store.prewrite(SCRATCH.keys(MB, MB + locks), BlobTable.row(0, 1));
    call(SCRATCH, context -> store.tikv().kvPrewrite(prewrite.setContext(context).build()));
    ScanLockRequest.Builder scan = ScanLockRequest.newBuilder().setMaxVersion(store.timestamp());
    Supplier<Integer> listed =
        () ->
            call(SCRATCH, context -> store.tikv().kvScanLock(scan.setContext(context).build()))
                .getLocksCount();
    assertThat(listed.get()).isEqualTo(locks);
    call(
        SCRATCH,
        context ->
            store
                .tikv()
                .kvResolveLock(
                    ResolveLockRequest.newBuilder()
                        .setContext(context)
                        .setStartVersion(prewrite.getStartVersion())
                        .build()));
    assertThat(listed.get()).isZero();
  }

  @Test
  void aFlashbackOfLargeRows() {
    List<ByteString> keys = SCRATCH.keys(1000, 1020);
    ByteString old = BlobTable.row(0, MB);
    keys.forEach(key -> store.put(List.of(key), old));
    long version = store.timestamp();
    store.put(keys, BlobTable.row(1, 1));
    long startTs = store.timestamp();
    ByteString end = SCRATCH.key(1020);
    call(
        SCRATCH,
        context ->
            store
                .tikv()
                .kvPrepareFlashbackToVersion(
                    PrepareFlashbackToVersionRequest.newBuilder()
                        .setContext(context)
                        .setStartKey(keys.getFirst())
                        .setEndKey(end)
                        .setVersion(version)
                        .setStartTs(startTs)
                        .build()));
    FlashbackToVersionRequest.Builder flashback =
        FlashbackToVersionRequest.newBuilder()
            .setStartKey(keys.getFirst())
            .setEndKey(end)
            .setVersion(version)
            .setStartTs(startTs)
            .setCommitTs(store.timestamp());
    FlashbackToVersionResponse done =
        call(
            SCRATCH,
            context -> store.tikv().kvFlashbackToVersion(flashback.setContext(context).build()));
    assertThat(done.getError() + done.getRegionError()).isEmpty();
    GetRequest.Builder get =
        GetRequest.newBuilder().setKey(keys.getLast()).setVersion(store.timestamp());
    assertThat(
            call(SCRATCH, context -> store.tikv().kvGet(get.setContext(context).build()))
                .getValue())
        .matches(old::equals);
  }

  @Test
  void debuggingARowWithManyVersions() {
    MvccGetByKeyRequest byKey = MvccGetByKeyRequest.newBuilder().setKey(HISTORY.start()).build();
    concurrently(client ->
        assertThat(
                call(
                        HISTORY,
                        context ->
                            store
                                .tikv()
                                .mvccGetByKey(byKey.toBuilder().setContext(context).build()))
                    .getError())
            .contains(QUOTA));
    ByteString dataKey =
        ByteString.copyFrom(KeyCodec.dataKey(KeyCodec.encode(HISTORY.start().toByteArray())));
    ScanMvccRequest scan = ScanMvccRequest.newBuilder().setFromKey(dataKey).setLimit(1).build();
    assertThatThrownBy(() -> DebugGrpc.newBlockingStub(store.channel()).scanMvcc(scan).next())
        .hasMessageContaining(QUOTA);
    long now = store.timestamp();
    CommitRequest.Builder lost =
        CommitRequest.newBuilder()
            .setStartVersion(now)
            .setCommitVersion(now + 1)
            .addKeys(HISTORY.start())
            .setCommitRole(CommitRole.Secondary);
    assertThat(
            call(HISTORY, context -> store.tikv().kvCommit(lost.setContext(context).build()))
                .getError()
                .hasTxnLockNotFound())
        .isTrue();
  }

  @Test
  void aChangeFeedCatchesUpOnARowWithManyVersions() throws Exception {
    Context region = store.context(HISTORY.start());
    var feed =
        ChangeDataGrpc.newBlockingV2Stub(store.channel())
            .withMaxInboundMessageSize(Integer.MAX_VALUE)
            .eventFeed();
    ChangeDataRequest.Builder register =
        ChangeDataRequest.newBuilder()
            .setRegionId(region.getRegionId())
            .setRegionEpoch(region.getRegionEpoch())
            .setCheckpointTs(beforeLoad)
            .setExtraOp(ExtraOp.ReadOldValue);
    register.getHeaderBuilder().setClusterId(store.pd.clusterId()).setTicdcVersion("8.5.0");
    feed.write(register.setRegister(ChangeDataRequest.Register.getDefaultInstance()).build());
    List<Event.LogType> rows = new ArrayList<>();
    while (!rows.contains(Event.LogType.INITIALIZED)) {
      for (Event event : feed.read().getEventsList()) {
        assertThat(event.hasError()).as("%s", event.getError()).isFalse();
        event.getEntries().getEntriesList().forEach(row -> rows.add(row.getType()));
      }
    }
    feed.cancel("done", null);
    assertThat(rows).filteredOn(Event.LogType.COMMITTED::equals).hasSize(VERSIONS);
  }

  @Test
  void anIncrementalBackupOfLargeRowsAndManyVersions() throws IOException {
    BackupRequest.Builder request =
        BackupRequest.newBuilder()
            .setClusterId(store.pd.clusterId())
            .setStartKey(LARGE.start())
            .setEndKey(HISTORY.end())
            .setStartVersion(beforeLoad)
            .setEndVersion(store.timestamp())
            .setConcurrency(40);
    request
        .getStorageBackendBuilder()
        .getLocalBuilder()
        .setPath(Files.createDirectory(directory.resolve("backup")).toString());
    List<BackupResponse> ranges = new ArrayList<>();
    BackupGrpc.newBlockingStub(store.channel())
        .backup(request.build())
        .forEachRemaining(ranges::add);
    assertThat(ranges).noneMatch(BackupResponse::hasError);
    assertThat(
            ranges.stream()
                .flatMap(range -> range.getFilesList().stream())
                .mapToLong(file -> file.getTotalBytes())
                .sum())
        .isGreaterThan((long) LARGE_ROWS * MB);
  }

  @Test
  void importsInLargeBatches() {
    concurrently(client -> assertThat(writeSst(client).getMetasList()).isNotEmpty());
  }

  private static WriteResponse writeSst(int client) {
    Context region = store.context(SCRATCH.start());
    var stream = ImportSSTGrpc.newBlockingV2Stub(store.channel()).write();
    SSTMeta.Builder meta =
        SSTMeta.newBuilder()
            .setUuid(ByteString.copyFromUtf8("%16d".formatted(client)))
            .setRegionId(region.getRegionId())
            .setRegionEpoch(region.getRegionEpoch());
    ByteString value = BlobTable.row(client, MB);
    long commitTs = store.timestamp();
    try {
      stream.write(WriteRequest.newBuilder().setMeta(meta).build());
      for (int row = 0; row < 100; row += 10) {
        WriteRequest.Builder batch = WriteRequest.newBuilder();
        SCRATCH
            .keys(row, row + 10)
            .forEach(key ->
                batch
                    .getBatchBuilder()
                    .setCommitTs(commitTs)
                    .addPairsBuilder()
                    .setKey(key)
                    .setValue(value));
        stream.write(batch.build());
      }
      stream.halfClose();
      return stream.read();
    } catch (StatusException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void pdListsRegions() {
    var pd = PDGrpc.newBlockingStub(store.pdChannel()).withMaxInboundMessageSize(Integer.MAX_VALUE);
    RequestHeader header = RequestHeader.newBuilder().setClusterId(store.pd.clusterId()).build();
    assertThat(
            pd.scanRegions(
                    ScanRegionsRequest.newBuilder()
                        .setHeader(header)
                        .setLimit(Integer.MAX_VALUE)
                        .build())
                .getRegionsList())
        .isNotEmpty();
    BatchScanRegionsRequest.Builder batch = BatchScanRegionsRequest.newBuilder().setHeader(header);
    for (int row = 0; row < NARROW_ROWS; row += 2) {
      batch.addRangesBuilder().setStartKey(NARROW.key(row)).setEndKey(NARROW.key(row + 1L));
    }
    assertThat(pd.batchScanRegions(batch.build()).getRegionsList()).isNotEmpty();
  }

  private static void concurrently(IntConsumer request) {
    concurrently(CLIENTS, request);
  }

  private static void concurrently(int clients, IntConsumer request) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      IntStream.range(0, clients)
          .mapToObj(client -> CompletableFuture.runAsync(() -> request.accept(client), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private static <R extends Message> R call(BlobTable table, Function<Context, R> request) {
    return store.call(table.start(), request);
  }

  private static Request.Builder request(int type, Message data) {
    return Request.newBuilder()
        .setTp(type)
        .setData(data.toByteString())
        .setStartTs(store.timestamp());
  }

  private static Response send(BlobTable table, Request.Builder request) {
    return call(table, context -> store.tikv().coprocessor(request.setContext(context).build()));
  }

  private static Response query(BlobTable table, int type, Message data) {
    return send(table, request(type, data).addRanges(table.range()));
  }

  /** Counts the rows of all pages. */
  private static int rows(BlobTable table, DAGRequest.Builder plan) {
    Request.Builder request =
        request(DAG, plan.build()).setPagingSize(TIDB_PAGE_ROWS).addRanges(table.range());
    int rows = 0;
    while (true) {
      Response page = send(table, request);
      rows += rowsOf(page);
      if (!page.hasRange()) {
        return rows;
      }
      request.getRangesBuilder(0).setStart(page.getRange().getEnd());
    }
  }

  private static int rowsOf(Response page) {
    assertThat(page.getOtherError()).isEmpty();
    try {
      return SelectResponse.parseFrom(page.getData()).getChunksList().stream()
          .mapToInt(chunk ->
              chunk.getRowsData().asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).getInt())
          .sum();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
