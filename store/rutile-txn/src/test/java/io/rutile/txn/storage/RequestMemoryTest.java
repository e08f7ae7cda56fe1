package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.RawScanResponse;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.raw.RawGet;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that reads which exceed the memory quota are rejected, never truncated. */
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
      Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();

  private final MemoryQuota memory = new MemoryQuota(1 << 20);
  private final TestStorage store = new TestStorage(APIVersion.V1, memory);

  /** All memory must be released, whether requests succeeded or not. */
  @AfterEach
  void allMemoryIsReleased() {
    store.close();
    assertThat(memory.usedBytes()).isZero();
  }

  private static void assertTooLarge(Error error) {
    assertThat(error.hasRaftEntryTooLarge()).as("the region error that is not retried").isTrue();
    assertThat(error.getMessage()).contains("server.grpc-memory-pool-quota");
  }

  private static void assertTooLarge(KeyError error) {
    assertThat(error.getAbort()).contains("server.grpc-memory-pool-quota");
  }

  /** Waits for the response, and checks that the request has already released its memory. */
  private <T> T awaitAndCheckReleased(CompletionStage<T> read) {
    T response = await(read);
    assertThat(memory.usedBytes()).isZero();
    return response;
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
    return awaitAndCheckReleased(store.storage().raw().scan(request.setContext(CONTEXT).build()));
  }

  @Test
  void rawReads() {
    putRaw();
    RawKv raw = store.storage().raw();
    RawScanRequest.Builder forward =
        RawScanRequest.newBuilder().setStartKey(KEYS.getFirst()).setEndKey(END).setLimit(ROWS);
    assertTooLarge(scan(forward).getRegionError());
    assertThat(scan(forward).getKvsCount()).isZero();
    assertThat(scan(forward.setLimit(5)).getKvsCount()).isEqualTo(5);
    assertThat(scan(forward.setLimit(ROWS).setKeyOnly(true)).getKvsCount()).isEqualTo(ROWS);
    assertTooLarge(
        scan(RawScanRequest.newBuilder()
                .setStartKey(END)
                .setEndKey(KEYS.getFirst())
                .setReverse(true)
                .setLimit(ROWS))
            .getRegionError());
    assertTooLarge(
        awaitAndCheckReleased(
                raw.batchGet(
                    RawBatchGetRequest.newBuilder().setContext(CONTEXT).addAllKeys(KEYS).build()))
            .getRegionError());
    assertTooLarge(
        awaitAndCheckReleased(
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

    PrewriteRequest.Builder prewrite = prewrite(KEYS.getFirst());
    KEYS.forEach(key ->
        prewrite.addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(key).setValue(VALUE)));
    assertThat(await(txn.prewrite(prewrite.build())).getErrorsList()).isEmpty();
    await(
        txn.commit(
            CommitRequest.newBuilder()
                .setContext(CONTEXT)
                .setStartVersion(prewrite.getStartVersion())
                .setCommitVersion(store.tso())
                .addAllKeys(KEYS)
                .build()));
    ScanRequest.Builder scan =
        ScanRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartKey(KEYS.getFirst())
            .setVersion(store.tso());
    assertTooLarge(awaitAndCheckReleased(txn.scan(scan.setLimit(ROWS).build())).getError());
    assertThat(awaitAndCheckReleased(txn.scan(scan.setLimit(5).build())).getPairsCount())
        .isEqualTo(5);
    assertTooLarge(
        awaitAndCheckReleased(
                txn.batchGet(
                    BatchGetRequest.newBuilder()
                        .setContext(CONTEXT)
                        .setVersion(store.tso())
                        .addAllKeys(KEYS)
                        .build()))
            .getError());
    long lockTs = store.tso();
    PessimisticLockRequest.Builder lock =
        PessimisticLockRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(lockTs)
            .setForUpdateTs(lockTs)
            .setPrimaryLock(KEYS.getFirst())
            .setReturnValues(true);
    KEYS.forEach(key -> lock.addMutationsBuilder().setOp(Op.PessimisticLock).setKey(key));
    assertTooLarge(awaitAndCheckReleased(txn.pessimisticLock(lock.build())).getErrors(0));
    assertThat(
            awaitAndCheckReleased(txn.pessimisticLock(lock.setReturnValues(false).build()))
                .getErrorsList())
        .isEmpty();
  }

  @Test
  void commandThatReturnsValuesGetsServerIsBusyWhileResponsesAreBacklogged() {
    TxnKv txn = store.storage().txn();
    PrewriteRequest.Builder put = prewrite(KEYS.getFirst()).setTryOnePc(true);
    put.addMutationsBuilder().setOp(Op.Put).setKey(KEYS.getFirst()).setValue(VALUE);
    assertThat(awaitAndCheckReleased(txn.prewrite(put.build())).getOnePcCommitTs()).isPositive();
    long lockTs = store.tso();
    PessimisticLockRequest lock =
        PessimisticLockRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(lockTs)
            .setForUpdateTs(lockTs)
            .setPrimaryLock(KEYS.getFirst())
            .setReturnValues(true)
            .addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(KEYS.getFirst()))
            .build();

    memory.charge(memory.limitBytes());
    assertThat(await(txn.pessimisticLock(lock)).getRegionError()).matches(Error::hasServerIsBusy);
    memory.release(memory.limitBytes());

    assertThat(whileBacklogged(() -> txn.pessimisticLock(lock)).getRegionError())
        .matches(Error::hasServerIsBusy);

    assertThat(awaitAndCheckReleased(txn.pessimisticLock(lock)).getValuesList())
        .containsExactly(VALUE);

    PessimisticRollbackRequest unlock =
        PessimisticRollbackRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(lockTs)
            .setForUpdateTs(lockTs)
            .addKeys(KEYS.getFirst())
            .build();
    assertThat(whileBacklogged(() -> txn.pessimisticRollback(unlock)).hasRegionError()).isFalse();
  }

  private static <R> R whileBacklogged(Supplier<CompletionStage<R>> request) {
    List<CompletionStage<R>> response = new ArrayList<>();
    RequestScope.run(() -> false, () -> true, null, () -> response.add(request.get()));
    return await(response.getFirst());
  }

  @Test
  void readsGetServerIsBusyWhileTheQuotaIsExhausted() {
    RawGetRequest get =
        RawGetRequest.newBuilder().setContext(CONTEXT).setKey(KEYS.getFirst()).build();
    memory.charge(memory.limitBytes());
    assertThat(await(store.storage().raw().get(get)).getRegionError())
        .matches(Error::hasServerIsBusy);
    memory.release(memory.limitBytes());
    assertThat(await(store.storage().raw().get(get)).getNotFound()).isTrue();
  }

  @Test
  void batchedGetsMayTogetherExceedTheQuota() {
    putRaw();
    AtomicInteger found = new AtomicInteger();
    store
        .storage()
        .raw()
        .getAll(
            KEYS.stream().map(key -> new RawGet(CONTEXT, key.toByteArray(), "")).toList(),
            (indexes, responses) ->
                responses.stream()
                    .map(RawGetResponse::getValue)
                    .filter(VALUE::equals)
                    .forEach(value -> found.incrementAndGet()));
    Awaitility.await().pollInterval(Duration.ofMillis(5)).until(() -> found.get() == ROWS);
  }

  @Test
  void readThatWouldFitAloneGetsServerIsBusy() {
    putRaw();
    RawScanRequest scan =
        RawScanRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartKey(KEYS.getFirst())
            .setLimit(8)
            .build();
    memory.charge(900 << 10);
    assertThat(await(store.storage().raw().scan(scan)).getRegionError())
        .matches(Error::hasServerIsBusy);
    memory.release(900 << 10);
    assertThat(awaitAndCheckReleased(store.storage().raw().scan(scan)).getKvsCount()).isEqualTo(8);
  }

  @Test
  void theLargerOfTwoGrowingRequestsCompletes() {
    MemoryQuota quota = new MemoryQuota(100 << 20);
    try (RequestMemory large = new RequestMemory(quota);
        RequestMemory small = new RequestMemory(quota)) {
      large.reserve(55 << 20);
      small.reserve(45 << 20);
      large.reserve(40 << 20);
      assertThatThrownBy(() -> small.reserve(1 << 20)).isInstanceOf(RegionErrorException.class);
    }
    assertThat(quota.usedBytes()).isZero();
  }

  @Test
  void theVersionsOfOneKeyAreReserved() {
    TxnKv txn = store.storage().txn();
    for (int version = 0; version < ROWS; version++) {
      PrewriteRequest.Builder put = prewrite(KEYS.getFirst()).setTryOnePc(true);
      put.addMutationsBuilder().setOp(Op.Put).setKey(KEYS.getFirst()).setValue(VALUE);
      assertThat(await(txn.prewrite(put.build())).getOnePcCommitTs()).isPositive();
    }
    MvccGetByKeyRequest request =
        MvccGetByKeyRequest.newBuilder().setContext(CONTEXT).setKey(KEYS.getFirst()).build();
    assertThat(awaitAndCheckReleased(txn.mvccGetByKey(request)).getError())
        .contains("server.grpc-memory-pool-quota");
  }

  @Test
  void locksWithALargePrimaryKeyAreReservedAndCanBeResolved() {

    TxnKv txn = store.storage().txn();
    PrewriteRequest.Builder prewrite = prewrite(VALUE);
    KEYS.forEach(key -> prewrite.addMutationsBuilder().setOp(Op.Put).setKey(key));
    assertTooLarge(awaitAndCheckReleased(txn.prewrite(prewrite.build())).getErrors(0));
    memory.setLimitBytes(8 << 20);
    assertThat(awaitAndCheckReleased(txn.prewrite(prewrite.build())).getErrorsList()).isEmpty();
    memory.setLimitBytes(2 << 20);
    ScanLockRequest scan =
        ScanLockRequest.newBuilder().setContext(CONTEXT).setMaxVersion(store.tso()).build();
    assertTooLarge(awaitAndCheckReleased(txn.scanLock(scan)).getError());

    ResolveLockRequest rollBack =
        ResolveLockRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(prewrite.getStartVersion())
            .build();
    assertThat(awaitAndCheckReleased(txn.resolveLock(rollBack)).hasError()).isFalse();
    assertThat(awaitAndCheckReleased(txn.scanLock(scan)))
        .matches(response -> !response.hasError() && response.getLocksCount() == 0);
  }

  @Test
  void aWriteLargerThanTheSchedulerQuotaIsAdmitted() {
    store.storage().setWriteLimits(1 << 10, 1 << 10);
    RawPutRequest put =
        RawPutRequest.newBuilder().setContext(CONTEXT).setKey(END).setValue(VALUE).build();
    assertThat(await(store.storage().raw().put(put)).hasRegionError()).isFalse();
  }

  private PrewriteRequest.Builder prewrite(ByteString primary) {
    return PrewriteRequest.newBuilder()
        .setContext(CONTEXT)
        .setStartVersion(store.tso())
        .setPrimaryLock(primary)
        .setLockTtl(3000);
  }
}
