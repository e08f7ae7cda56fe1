package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.deadlock.WaitForEntry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetLockWaitInfoRequest;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A transaction layer over one region, with helpers for pessimistic lock requests. */
abstract class PessimisticLockFixture {
  static final Context CONTEXT = Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();
  static final long NO_WAIT = -1;
  static final long DEFAULT_WAIT = 0;

  final TestStorage store = new TestStorage(APIVersion.V1);

  @BeforeEach
  void becomeDetectorLeader() {
    store.storage().deadlockDetector().setLeader(true);
  }

  @AfterEach
  void close() {
    store.close();
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static PessimisticLockRequest.Builder lockOf(long startTs, String key, long waitMillis) {
    return PessimisticLockRequest.newBuilder()
        .setContext(CONTEXT)
        .addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(bytes(key)))
        .setPrimaryLock(bytes("primary-" + startTs))
        .setStartVersion(startTs)
        .setForUpdateTs(startTs)
        .setLockTtl(3_000)
        .setWaitTimeout(waitMillis);
  }

  CompletableFuture<PessimisticLockResponse> send(PessimisticLockRequest.Builder request) {
    return store.storage().txn().pessimisticLock(request.build()).toCompletableFuture();
  }

  void lock(long startTs, String key) {
    PessimisticLockResponse response = await(send(lockOf(startTs, key, NO_WAIT)));
    assertThat(response.getErrorsList()).isEmpty();
  }

  /** Sends a request that will wait for a lock, and returns once it is queued. */
  CompletableFuture<PessimisticLockResponse> sendWaiting(PessimisticLockRequest.Builder request) {
    int before = waits().size();
    CompletableFuture<PessimisticLockResponse> reply = send(request);
    while (waits().size() == before && !reply.isDone()) {
      Thread.onSpinWait();
    }
    assertThat(reply).isNotDone();
    return reply;
  }

  List<WaitForEntry> waits() {
    return await(store.storage().txn().getLockWaitInfo(GetLockWaitInfoRequest.getDefaultInstance()))
        .getEntriesList();
  }

  void rollback(long startTs, String key) {
    await(
        store
            .storage()
            .txn()
            .pessimisticRollback(
                PessimisticRollbackRequest.newBuilder()
                    .setContext(CONTEXT)
                    .setStartVersion(startTs)
                    .setForUpdateTs(startTs)
                    .addKeys(bytes(key))
                    .build()));
  }

  static PrewriteRequest prewriteOf(long startTs, String key, String value) {
    return PrewriteRequest.newBuilder()
        .setContext(CONTEXT)
        .addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(bytes(key)).setValue(bytes(value)))
        .addPessimisticActions(PessimisticAction.DO_PESSIMISTIC_CHECK)
        .setPrimaryLock(bytes("primary-" + startTs))
        .setStartVersion(startTs)
        .setForUpdateTs(startTs)
        .setLockTtl(3_000)
        .build();
  }

  void write(long startTs, long commitTs, String key, String value) {
    PrewriteRequest prewrite = prewriteOf(startTs, key, value);
    assertThat(await(store.storage().txn().prewrite(prewrite)).getErrorsList()).isEmpty();
    CommitRequest commit =
        CommitRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .setCommitVersion(commitTs)
            .addKeys(bytes(key))
            .build();
    assertThat(await(store.storage().txn().commit(commit)).hasError()).isFalse();
  }

  static KeyError onlyError(CompletableFuture<PessimisticLockResponse> reply) {
    PessimisticLockResponse response = await(reply);
    assertThat(response.getErrorsList()).hasSize(1);
    return response.getErrors(0);
  }

  void advanceMillis(long millis) {
    store.clock().advanceNanos(TimeUnit.MILLISECONDS.toNanos(millis));
  }

  static PessimisticLockRequest.Builder shared(long startTs, long forUpdateTs) {
    return lockOf(startTs, "k", NO_WAIT)
        .setMutations(0, Mutation.newBuilder().setOp(Op.SharedPessimisticLock).setKey(bytes("k")))
        .setForUpdateTs(forUpdateTs);
  }

  void awaitProposals(int count) {
    while (store.raftKv().heldProposals() < count) {
      Thread.onSpinWait();
    }
  }
}
