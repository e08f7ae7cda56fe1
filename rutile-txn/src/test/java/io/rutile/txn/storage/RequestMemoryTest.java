package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.RawScanResponse;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.txn.testing.SingleEngineGate;
import io.rutile.txn.testing.TestStorage;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reads that would take more memory than there is are refused whole, never shortened. */
@Timeout(60)
class RequestMemoryTest {
  private static final int ROWS = 32;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[100 << 10]);
  private static final List<ByteString> KEYS =
      IntStream.range(0, ROWS)
          .mapToObj(i -> ByteString.copyFromUtf8("k%02d".formatted(i)))
          .toList();
  private static final ByteString END = ByteString.copyFromUtf8("l");
  private static final Context CONTEXT =
      Context.newBuilder().setRegionId(SingleEngineGate.REGION_ID).build();

  private final MemoryQuota memory = new MemoryQuota(1 << 20);
  private final TestStorage store = new TestStorage(APIVersion.V1, memory);

  /** Whatever was answered or refused, nothing is held at the end. */
  @AfterEach
  void everythingIsGivenBack() {
    store.close();
    assertThat(memory.usedBytes()).isZero();
  }

  private static void assertBusy(Error error) {
    assertThat(error.getServerIsBusy().getReason()).contains("server.grpc-memory-pool-quota");
  }

  /** The memory of a read is given back just after its answer: the next one needs it. */
  private <T> T answerTo(CompletionStage<T> read) {
    T answer = await(read);
    while (memory.usedBytes() > 0) {
      Thread.onSpinWait();
    }
    return answer;
  }

  private void putRaw() {
    for (ByteString key : KEYS) {
      await(
          store
              .storage()
              .raw()
              .put(
                  RawPutRequest.newBuilder()
                      .setContext(CONTEXT)
                      .setKey(key)
                      .setValue(VALUE)
                      .build()));
    }
  }

  private RawScanResponse scan(RawScanRequest.Builder request) {
    return answerTo(store.storage().raw().scan(request.setContext(CONTEXT).build()));
  }

  @Test
  void rawReads() {
    putRaw();
    RawKv raw = store.storage().raw();
    RawScanRequest.Builder forward =
        RawScanRequest.newBuilder().setStartKey(KEYS.getFirst()).setEndKey(END).setLimit(ROWS);
    assertBusy(scan(forward).getRegionError());
    assertThat(scan(forward).getKvsCount()).isZero();
    assertThat(scan(forward.setLimit(5)).getKvsCount()).isEqualTo(5);
    assertThat(scan(forward.setLimit(ROWS).setKeyOnly(true)).getKvsCount()).isEqualTo(ROWS);
    assertBusy(
        scan(RawScanRequest.newBuilder()
                .setStartKey(END)
                .setEndKey(KEYS.getFirst())
                .setReverse(true)
                .setLimit(ROWS))
            .getRegionError());
    assertBusy(
        answerTo(
                raw.batchGet(
                    RawBatchGetRequest.newBuilder().setContext(CONTEXT).addAllKeys(KEYS).build()))
            .getRegionError());
    assertBusy(
        answerTo(
                raw.batchScan(
                    RawBatchScanRequest.newBuilder()
                        .setContext(CONTEXT)
                        .addRanges(
                            KeyRange.newBuilder().setStartKey(KEYS.getFirst()).setEndKey(END))
                        .setEachLimit(ROWS)
                        .build()))
            .getRegionError());
  }

  @Test
  void transactionalReads() {
    TxnKv txn = store.storage().txn();
    long startTs = store.tso();
    PrewriteRequest.Builder prewrite =
        PrewriteRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .setPrimaryLock(KEYS.getFirst())
            .setLockTtl(3000);
    KEYS.forEach(key ->
        prewrite.addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(key).setValue(VALUE)));
    assertThat(await(txn.prewrite(prewrite.build())).getErrorsList()).isEmpty();
    await(
        txn.commit(
            CommitRequest.newBuilder()
                .setContext(CONTEXT)
                .setStartVersion(startTs)
                .setCommitVersion(store.tso())
                .addAllKeys(KEYS)
                .build()));
    ScanRequest.Builder scan =
        ScanRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartKey(KEYS.getFirst())
            .setVersion(store.tso());
    assertBusy(answerTo(txn.scan(scan.setLimit(ROWS).build())).getRegionError());
    assertThat(answerTo(txn.scan(scan.setLimit(5).build())).getPairsCount()).isEqualTo(5);
    assertBusy(
        answerTo(
                txn.batchGet(
                    BatchGetRequest.newBuilder()
                        .setContext(CONTEXT)
                        .setVersion(store.tso())
                        .addAllKeys(KEYS)
                        .build()))
            .getRegionError());
  }

  @Test
  void nothingIsReadWhileThereIsNoRoomAtAll() {
    RawGetRequest get =
        RawGetRequest.newBuilder().setContext(CONTEXT).setKey(KEYS.getFirst()).build();
    memory.charge(memory.limitBytes());
    assertThat(await(store.storage().raw().get(get)).getRegionError())
        .matches(Error::hasServerIsBusy);
    memory.release(memory.limitBytes());
    assertThat(await(store.storage().raw().get(get)).getNotFound()).isTrue();
  }
}
