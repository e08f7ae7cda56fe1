package io.rutile.verify.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.StreamObserver;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.cli.testing.OneNode;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.proto.coprocessor.KeyRange;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.coprocessor.StoreBatchTaskResponse;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.TimeDetailV2;
import io.rutile.proto.kvrpcpb.WriteDetail;
import io.rutile.proto.resourceusageagent.GroupTagRecord;
import io.rutile.proto.resourceusageagent.ResourceMeteringPubSubGrpc;
import io.rutile.proto.resourceusageagent.ResourceMeteringRequest;
import io.rutile.proto.resourceusageagent.ResourceUsageRecord;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.proto.tipb.AnalyzeIndexReq;
import io.rutile.proto.tipb.AnalyzeReq;
import io.rutile.proto.tipb.AnalyzeType;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.IndexLookUp;
import io.rutile.proto.tipb.IndexScan;
import io.rutile.proto.tipb.Limit;
import io.rutile.proto.tipb.SelectResponse;
import io.rutile.proto.tipb.StreamResponse;
import io.rutile.proto.tipb.TableScan;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the coprocessor's request handling against a running store. Row evaluation is tested
 * elsewhere.
 */
class CoprocessorOverGrpcTest {
  private static final long TABLE = 100;
  private static final int BIGINT = 8;

  private static OneNode node;
  private static OneNode.Client client;
  private static Context context;
  private static long committed;

  @BeforeAll
  static void start(@TempDir Path directory) {
    node =
        OneNode.start(
            directory,
            Map.of(
                "rocksdb.enable-write-staging", // so that the few rows show in RocksDB's counters
                "false",
                "resource-metering.precision",
                "100ms",
                "resource-metering.report-receiver-interval",
                "500ms"));
    client = node.client();
    context = client.context(KeyCodec.encode(TableKeys.recordKey(TABLE, 0)));
    for (long handle = 1; handle <= 5; handle++) {
      committed = put(handle);
    }
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  private static long timestamp() {
    return client.pdClient.tso().join();
  }

  private static long lock(long handle) {
    return lock(ByteString.copyFrom(TableKeys.recordKey(TABLE, handle)), new byte[] {0});
  }

  private static long lock(ByteString key, byte[] value) {
    long startTs = timestamp();
    assertThat(
            client
                .tikv()
                .kvPrewrite(
                    PrewriteRequest.newBuilder()
                        .setContext(context)
                        .setStartVersion(startTs)
                        .setPrimaryLock(key)
                        .setLockTtl(20_000)
                        .addMutations(
                            Mutation.newBuilder()
                                .setOp(Op.Put)
                                .setKey(key)
                                .setValue(ByteString.copyFrom(value)))
                        .build())
                .getErrorsList())
        .isEmpty();
    return startTs;
  }

  private static long put(long handle) {
    return put(ByteString.copyFrom(TableKeys.recordKey(TABLE, handle)), new byte[] {0});
  }

  private static long put(ByteString key, byte[] value) {
    long startTs = lock(key, value);
    long commitTs = timestamp();
    client
        .tikv()
        .kvCommit(
            CommitRequest.newBuilder()
                .setContext(context)
                .setStartVersion(startTs)
                .setCommitVersion(commitTs)
                .addKeys(key)
                .build());
    return commitTs;
  }

  /** A table scan of the handles in [from, to), with a limit. */
  private static Request.Builder query(long readTs, long from, long to, long limit) {
    DAGRequest plan =
        DAGRequest.newBuilder()
            .addExecutors(
                Executor.newBuilder()
                    .setTp(ExecType.TypeTableScan)
                    .setTblScan(
                        TableScan.newBuilder()
                            .setTableId(TABLE)
                            .addColumns(
                                ColumnInfo.newBuilder()
                                    .setColumnId(1)
                                    .setTp(BIGINT)
                                    .setPkHandle(true))))
            .addExecutors(
                Executor.newBuilder()
                    .setTp(ExecType.TypeLimit)
                    .setLimit(Limit.newBuilder().setLimit(limit)))
            .addOutputOffsets(0)
            .build();
    return Request.newBuilder()
        .setContext(context)
        .setTp(103)
        .setStartTs(readTs)
        .setData(plan.toByteString())
        .addRanges(
            KeyRange.newBuilder()
                .setStart(ByteString.copyFrom(TableKeys.recordKey(TABLE, from)))
                .setEnd(ByteString.copyFrom(TableKeys.recordKey(TABLE, to))));
  }

  private static long rows(Response response) throws Exception {
    assertThat(response.getOtherError()).isEmpty();
    assertThat(response.hasRegionError()).isFalse();
    assertThat(response.hasLocked()).isFalse();
    SelectResponse select = SelectResponse.parseFrom(response.getData());
    assertThat(select.hasError()).isFalse();
    return select.getChunksList().stream().mapToInt(c -> c.getRowsData().size()).sum() / 9;
  }

  @Test
  void aQuerySeesWhatWasCommittedBeforeIt() throws Exception {
    assertThat(rows(client.tikv().coprocessor(query(timestamp(), 0, 6, 10).build()))).isEqualTo(5);
    assertThat(rows(client.tikv().coprocessor(query(timestamp(), 0, 6, 3).build()))).isEqualTo(3);
    assertThat(rows(client.tikv().coprocessor(query(committed - 1, 0, 6, 9).build()))).isEqualTo(4);
    Response response = client.tikv().coprocessor(query(timestamp(), 2, 3, 9).build());
    assertThat(rows(response)).isEqualTo(1);
    assertThat(response.getExecDetailsV2().getScanDetailV2().getProcessedVersions()).isEqualTo(1);
  }

  @Test
  void responsesCarryExecutionDetails() {
    ExecDetailsV2 read =
        client.tikv().coprocessor(query(timestamp(), 0, 6, 9).build()).getExecDetailsV2();
    assertThat(read.getScanDetailV2().getRocksdbKeySkippedCount()).isPositive();
    assertThat(read.getScanDetailV2().getGetSnapshotNanos()).isPositive();
    TimeDetailV2 time = read.getTimeDetailV2();
    assertThat(time.getKvReadWallTimeNs())
        .isPositive()
        .isLessThan(time.getProcessWallTimeNs() + time.getProcessSuspendWallTimeNs());

    ByteString key = ByteString.copyFrom(TableKeys.recordKey(TABLE + 50, 1));
    BatchRollbackRequest rollback =
        BatchRollbackRequest.newBuilder()
            .setContext(context)
            .setStartVersion(timestamp())
            .addKeys(key)
            .build();
    ExecDetailsV2 details = client.tikv().kvBatchRollback(rollback).getExecDetailsV2();
    WriteDetail write = details.getWriteDetail();
    assertThat(
            List.of(
                write.getRaftDbSyncLogNanos(),
                write.getPersistLogNanos(),
                write.getCommitLogNanos(),
                write.getApplyWriteMemtableNanos(),
                write.getApplyLogNanos()))
        .allSatisfy(nanos ->
            assertThat(nanos).isBetween(1L, details.getTimeDetailV2().getTotalRpcWallTimeNs()));
  }

  @Test
  void topSqlReportsAQueryUnderItsTag() throws Exception {
    ByteString tag = ByteString.copyFromUtf8("select-five");
    Request.Builder query = query(timestamp(), 0, 6, 5);
    query.getContextBuilder().setResourceGroupTag(tag);
    BlockingClientCall<?, ResourceUsageRecord> reports =
        ResourceMeteringPubSubGrpc.newBlockingV2Stub(client.channels.channel(node.store.address()))
            .withDeadlineAfter(30, TimeUnit.SECONDS)
            .subscribe(ResourceMeteringRequest.getDefaultInstance());
    GroupTagRecord record = null;
    while (record == null) {
      assertThat(rows(client.tikv().coprocessor(query.build()))).isEqualTo(5);
      try {
        record = reports.read(200, TimeUnit.MILLISECONDS).getRecord();
      } catch (TimeoutException e) {
        // The subscription may have arrived after the query.
      }
    }
    reports.cancel("done", null);
    assertThat(record.getResourceGroupTag()).isEqualTo(tag);
    assertThat(record.getItems(0).getReadKeys()).isPositive().matches(keys -> keys % 5 == 0);
  }

  /** The key of an index entry with an integer handle. */
  private static byte[] indexKey(long value, long handle) {
    return new ByteWriter()
        .writeByte('t')
        .writeComparableLong(TABLE)
        .write("_i".getBytes(UTF_8))
        .writeComparableLong(1)
        .writeByte(3)
        .writeComparableLong(value)
        .writeByte(3)
        .writeComparableLong(handle)
        .toByteArray();
  }

  /**
   * Index lookup pushdown requires this store to lead the rows' region. Here it leads all regions.
   */
  @Test
  void indexLookupPushdownReturnsRows() throws Exception {
    for (long handle = 1; handle <= 3; handle++) {
      put(ByteString.copyFrom(indexKey(10 - handle, handle)), new byte[] {'0'});
    }
    ColumnInfo number = ColumnInfo.newBuilder().setColumnId(2).setTp(BIGINT).build();
    ColumnInfo handle =
        ColumnInfo.newBuilder().setColumnId(1).setTp(BIGINT).setPkHandle(true).build();
    DAGRequest.Builder plan = DAGRequest.newBuilder().addOutputOffsets(0);
    plan.addExecutorsBuilder()
        .setTp(ExecType.TypeIndexScan)
        .setParentIdx(2)
        .setIdxScan(
            IndexScan.newBuilder()
                .setTableId(TABLE)
                .setIndexId(1)
                .addColumns(number)
                .addColumns(handle));
    plan.addExecutorsBuilder()
        .setTp(ExecType.TypeTableScan)
        .setTblScan(TableScan.newBuilder().setTableId(TABLE).addColumns(handle));
    plan.addExecutorsBuilder()
        .setTp(ExecType.TypeIndexLookUp)
        .setIndexLookup(IndexLookUp.newBuilder().addIndexHandleOffsets(1));
    plan.addIntermediateOutputChannelsBuilder().setExecutorIdx(2).addOutputOffsets(1);
    Request request =
        query(timestamp(), 0, 1, 1)
            .setData(plan.build().toByteString())
            .clearRanges()
            .addRanges(
                KeyRange.newBuilder()
                    .setStart(ByteString.copyFrom(indexKey(0, 0)))
                    .setEnd(ByteString.copyFrom(indexKey(100, 0))))
            .build();
    Response response = client.tikv().coprocessor(request);
    assertThat(rows(response)).isEqualTo(3);
    assertThat(
            SelectResponse.parseFrom(response.getData()).getIntermediateOutputs(0).getChunksList())
        .isEmpty();
  }

  /** Old clients use streaming requests. */
  @Test
  void aStreamingRequestReturnsSeveralResponses() throws Exception {
    int count = 1000;
    long startTs = timestamp();
    PrewriteRequest.Builder rows =
        PrewriteRequest.newBuilder()
            .setContext(context)
            .setStartVersion(startTs)
            .setLockTtl(20_000)
            .setPrimaryLock(ByteString.copyFrom(TableKeys.recordKey(TABLE, 1000)));
    CommitRequest.Builder commit =
        CommitRequest.newBuilder().setContext(context).setStartVersion(startTs);
    for (int i = 0; i < count; i++) {
      ByteString key = ByteString.copyFrom(TableKeys.recordKey(TABLE, 1000 + i));
      rows.addMutations(
          Mutation.newBuilder()
              .setOp(Op.Put)
              .setKey(key)
              .setValue(ByteString.copyFrom(new byte[] {0})));
      commit.addKeys(key);
    }
    assertThat(client.tikv().kvPrewrite(rows.build()).getErrorsList()).isEmpty();
    client.tikv().kvCommit(commit.setCommitVersion(timestamp()).build());

    Request.Builder request = query(timestamp(), 1000, 5000, count);
    DAGRequest plan = DAGRequest.parseFrom(request.getData());
    for (boolean backward : new boolean[] {false, true}) {
      DAGRequest.Builder scan = plan.toBuilder().removeExecutors(1);
      scan.getExecutorsBuilder(0).getTblScanBuilder().setDesc(backward);
      List<Long> handles = new ArrayList<>();
      int responseCount = 0;
      Iterator<Response> responses =
          client.tikv().coprocessorStream(request.setData(scan.build().toByteString()).build());
      while (responses.hasNext()) {
        handles.addAll(handles(responses.next()));
        responseCount++;
      }
      List<Long> expected = LongStream.range(1000, 1000 + count).boxed().toList();
      assertThat(handles).isEqualTo(backward ? expected.reversed() : expected);
      assertThat(responseCount).isGreaterThan(3);
    }
    Iterator<Response> withLimit =
        client.tikv().coprocessorStream(request.setData(plan.toByteString()).build());
    assertThat(handles(withLimit.next())).hasSize(count);
    assertThat(withLimit.hasNext()).isFalse();
    request.getContextBuilder().setRegionId(77_777);
    Iterator<Response> rejected = client.tikv().coprocessorStream(request.build());
    assertThat(rejected.next().getRegionError().hasRegionNotFound()).isTrue();
    assertThat(rejected.hasNext()).isFalse();
  }

  private static List<Long> handles(Response response) throws Exception {
    StreamResponse stream = StreamResponse.parseFrom(response.getData());
    ByteReader rows = new ByteReader(Chunk.parseFrom(stream.getData()).getRowsData().toByteArray());
    List<Long> handles = new ArrayList<>();
    while (rows.hasRemaining()) {
      assertThat(rows.readUnsignedByte()).isEqualTo(3);
      handles.add(rows.readComparableLong());
    }
    return handles;
  }

  @Test
  void aBlockingLockIsReported() {
    long startTs = lock(10);
    Response response = client.tikv().coprocessor(query(timestamp(), 6, 20, 9).build());
    assertThat(response.getLocked().getLockVersion()).isEqualTo(startTs);
    assertThat(response.getData()).isEmpty();
  }

  @Test
  void queryForAnUnknownRegionGetsRegionNotFound() {
    Request.Builder request = query(timestamp(), 0, 6, 9);
    request.getContextBuilder().setRegionId(77_777);
    assertThat(client.tikv().coprocessor(request.build()).getRegionError().hasRegionNotFound())
        .isTrue();
  }

  @Test
  void aRequestCarriesTasksForOtherRegions() throws Exception {
    Request.Builder request = query(timestamp(), 0, 3, 9);
    request
        .addTasksBuilder()
        .setTaskId(7)
        .setRegionId(context.getRegionId())
        .setRegionEpoch(context.getRegionEpoch())
        .setPeer(context.getPeer())
        .addAllRanges(query(0, 3, 6, 9).getRangesList());
    request.addTasks(request.getTasks(0).toBuilder().setTaskId(8).setRegionId(77_777));
    Response response = client.tikv().coprocessor(request.build());
    assertThat(rows(response)).isEqualTo(2);
    assertThat(response.getBatchResponsesList()).hasSize(2);
    StoreBatchTaskResponse served = response.getBatchResponses(0);
    assertThat(served.getTaskId()).isEqualTo(7);
    assertThat(rows(Response.newBuilder().setData(served.getData()).build())).isEqualTo(3);
    assertThat(response.getBatchResponses(1).getTaskId()).isEqualTo(8);
    assertThat(response.getBatchResponses(1).getRegionError().hasRegionNotFound()).isTrue();
  }

  @Test
  void aCachedResponseIsValidUntilTheNextWrite() throws Exception {
    Request.Builder request = query(timestamp(), 0, 6, 9).setIsCacheEnabled(true);
    Response first = client.tikv().coprocessor(request.build());
    assertThat(rows(first)).isEqualTo(5);
    request.setCacheIfMatchVersion(first.getCacheLastVersion());
    Response hit = client.tikv().coprocessor(request.setStartTs(timestamp()).build());
    assertThat(hit.getIsCacheHit()).isTrue();
    assertThat(hit.getData()).isEmpty();
    put(30);
    Response later = client.tikv().coprocessor(request.setStartTs(timestamp()).build());
    assertThat(later.getIsCacheHit()).isFalse();
    assertThat(rows(later)).isEqualTo(5);
  }

  @Test
  void anInvalidRequestGetsAnError() {
    Response response = client.tikv().coprocessor(query(timestamp(), 0, 6, 9).setTp(7).build());
    assertThat(response.getOtherError()).isEqualTo("unsupported tp 7");
    Response garbled =
        client
            .tikv()
            .coprocessor(
                query(timestamp(), 0, 6, 9).setData(ByteString.copyFrom("?!", UTF_8)).build());
    assertThat(garbled.getOtherError()).contains("failed to decode the coprocessor request");
  }

  @Test
  void analyzeOutsideATableGetsAnError() {
    AnalyzeReq analyze =
        AnalyzeReq.newBuilder()
            .setTp(AnalyzeType.TypeIndex)
            .setIdxReq(AnalyzeIndexReq.newBuilder().setBucketSize(4).setNumColumns(1))
            .build();
    Request.Builder request =
        query(timestamp(), 0, 6, 9).setTp(104).setData(analyze.toByteString());
    request.getRangesBuilder(0).setStart(ByteString.copyFrom("t", UTF_8));

    Response response = client.tikv().coprocessor(request.build());

    assertThat(response.getOtherError()).contains("record key or index key expected");
  }

  @Test
  void aQueryWorksInBatchCommands() throws Exception {
    CompletableFuture<BatchCommandsResponse> future = new CompletableFuture<>();
    StreamObserver<BatchCommandsRequest> stream =
        TikvGrpc.newStub(client.channels.channel(node.store.address()))
            .batchCommands(
                new StreamObserver<>() {
                  @Override
                  public void onNext(BatchCommandsResponse response) {
                    future.complete(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    future.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    stream.onNext(
        BatchCommandsRequest.newBuilder()
            .addRequestIds(5)
            .addRequests(
                BatchCommandsRequest.Request.newBuilder()
                    .setCoprocessor(query(timestamp(), 0, 6, 9)))
            .build());
    BatchCommandsResponse response = future.get(20, TimeUnit.SECONDS);
    stream.onCompleted();
    assertThat(response.getRequestIdsList()).containsExactly(5L);
    assertThat(rows(response.getResponses(0).getCoprocessor())).isEqualTo(5);
  }
}
