package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.GetRequest;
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
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests large key-value requests and region lookups. */
@Tag("night")
class LargeRequestsTest extends LargeRequestsFixture {
  @BeforeAll
  static void load() {
    loadRows();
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
  void everyItemInABatchOfLargeGetsAndPutsIsAnswered() throws Exception {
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
    int responses = 0;
    for (BatchCommandsResponse response = stream.read();
        response != null;
        response = stream.read()) {
      responses += response.getResponsesCount();
    }
    assertThat(responses).isEqualTo(1280);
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
    Supplier<Integer> lockCount =
        () ->
            call(SCRATCH, context -> store.tikv().kvScanLock(scan.setContext(context).build()))
                .getLocksCount();
    assertThat(lockCount.get()).isEqualTo(locks);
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
    assertThat(lockCount.get()).isZero();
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
    FlashbackToVersionResponse response =
        call(
            SCRATCH,
            context -> store.tikv().kvFlashbackToVersion(flashback.setContext(context).build()));
    assertThat(response.getError() + response.getRegionError()).isEmpty();
    GetRequest.Builder get =
        GetRequest.newBuilder().setKey(keys.getLast()).setVersion(store.timestamp());
    assertThat(
            call(SCRATCH, context -> store.tikv().kvGet(get.setContext(context).build()))
                .getValue())
        .matches(old::equals);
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
}
