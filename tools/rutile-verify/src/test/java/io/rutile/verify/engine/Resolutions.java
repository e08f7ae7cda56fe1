package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.wire;
import static io.rutile.verify.engine.ReadChecks.assertSameResults;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.BufferBatchGetRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.proto.kvrpcpb.CleanupResponse;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.CommitRole;
import io.rutile.proto.kvrpcpb.KeyRanges;
import io.rutile.proto.kvrpcpb.MvccGetByStartTsRequest;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatResponse;
import io.rutile.txn.storage.TxnKv;
import io.rutile.verify.engine.KeySpace.KeyRun;
import io.rutile.verify.engine.StoreModel.ModelLock;
import io.rutile.verify.engine.StoreModel.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/** Checks the status of transactions and finishes them, through every RPC that clients use. */
record Resolutions(Fixture fixture) {
  boolean isBeforePrewrite(long startTs, List<String> keys) {
    return keys.stream().allMatch(key -> fixture.model.locks(key).get(startTs).isPessimistic());
  }

  /** Ends the transactions whose locks the store may keep only in memory. */
  void releasePessimisticLocks() {
    for (long startTs : fixture.model.openTransactions()) {
      if (fixture.model.keysOf(startTs).stream()
          .anyMatch(key -> fixture.model.locks(key).get(startTs).op() == Op.PessimisticLock)) {
        finish(startTs, fixture.oneIn(2));
      }
    }
  }

  void finish(long startTs, boolean rollsBack) {
    List<String> keys = fixture.model.keysOf(startTs);
    if (keys.isEmpty()) {
      return;
    }
    boolean beforePrewrite = isBeforePrewrite(startTs, keys);
    if (beforePrewrite && !fixture.oneIn(3)) {
      unlock(startTs, keys);
      return;
    }
    long commitTs = rollsBack || beforePrewrite ? 0 : fixture.model.nextTs();
    if (fixture.oneIn(4)) {
      resolve(startTs, commitTs, keys);
    } else if (commitTs != 0) {
      fixture.awaitSuccess(commit(startTs, commitTs, fixture.maybeShuffle(keys)));
    } else if (keys.size() < 4 && fixture.oneIn(4)) {
      keys.forEach(key -> fixture.awaitSuccess(cleanUp(startTs, key, 0)));
    } else {
      fixture.awaitSuccess(rollBack(startTs, fixture.maybeShuffle(keys)));
    }
    fixture.model.finish(startTs, commitTs, keys);
  }

  /** Rolls back pessimistic locks by key, by range, or in the whole region. */
  private void unlock(long startTs, List<String> keys) {
    PessimisticRollbackRequest.Builder request =
        PessimisticRollbackRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .setForUpdateTs(fixture.model.now());
    switch (fixture.random.nextInt(3)) {
      case 0 -> request.addAllKeys(wire(keys));
      case 1 -> request.setScope(rangesOf(keys));
      default -> {}
    }
    fixture.awaitSuccess(fixture.stack.txn().pessimisticRollback(request.build()));
    keys.forEach(key -> fixture.model.unlock(key, startTs));
  }

  private void resolve(long startTs, long commitTs, List<String> keys) {
    ResolveLockRequest.Builder request = ResolveLockRequest.newBuilder().setContext(CONTEXT);
    request.setStartVersion(startTs).setCommitVersion(commitTs);
    switch (fixture.random.nextInt(4)) {
      case 0 -> request.addAllKeys(wire(keys));
      case 1 -> request.setScope(rangesOf(keys));
      case 2 ->
          request.clearStartVersion().addTxnInfosBuilder().setTxn(startTs).setStatus(commitTs);
      default -> {}
    }
    fixture.awaitSuccess(fixture.stack.txn().resolveLock(request.build()));
  }

  private static KeyRanges rangesOf(List<String> keys) {
    KeyRanges.Builder ranges = KeyRanges.newBuilder();
    keys.forEach(key -> ranges.addRanges(new KeyRun(List.of(key), key + "\0").toProto()));
    return ranges.build();
  }

  /** Sends a request about an open transaction that does not end it. */
  void inspect(long startTs, List<String> keys) {
    String key = fixture.oneIn(2) ? keys.getFirst() : fixture.pick(keys);
    ModelLock lock = fixture.model.locks(key).get(startTs);
    switch (fixture.random.nextInt(4)) {
      case 0 ->
          assertThat(fixture.stack.await(cleanUp(startTs, key, startTs)).getError().hasLocked())
              .isTrue();
      case 1 -> heartBeat(key, lock);
      case 2 -> pushMinCommitTs(key, lock);
      default -> readOwnWrites(startTs, fixture.txnKeys.all().keys());
    }
  }

  private void heartBeat(String key, ModelLock lock) {
    TxnHeartBeatRequest request =
        TxnHeartBeatRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(lock.startTs())
            .setPrimaryLock(wire(key))
            .setAdviseLockTtl(fixture.random.nextLong(2 * Transactions.LOCK_TTL_MILLIS))
            .setMinCommitTs(fixture.oneIn(2) ? fixture.model.nextTs() : 0)
            .build();
    TxnHeartBeatResponse response = fixture.stack.await(fixture.stack.txn().txnHeartBeat(request));
    assertThat(response.getError().hasPrimaryMismatch()).isEqualTo(lock.isShared());
    if (lock.mode() == ModelLock.Mode.PIPELINED && request.getMinCommitTs() != 0) {
      fixture.model.lock(key, lock.withMinCommitTs(request.getMinCommitTs()));
    }
  }

  /** A reader raises the lock's min_commit_ts above its own timestamp, if the lock has one. */
  private void pushMinCommitTs(String key, ModelLock lock) {
    long callerTs = fixture.oneIn(4) ? TimeStamp.MAX : fixture.model.nextTs();
    CheckTxnStatusRequest request =
        statusRequest(lock.startTs(), key)
            .setCallerStartTs(callerTs)
            .setCurrentTs(fixture.model.nextTs())
            .setVerifyIsPrimary(fixture.oneIn(2))
            .setResolvingPessimisticLock(lock.isPessimistic())
            .build();
    CheckTxnStatusResponse response =
        fixture.stack.await(fixture.stack.txn().checkTxnStatus(request));
    boolean mismatch =
        lock.isShared() || (request.getVerifyIsPrimary() && !lock.primary().equals(key));
    assertThat(response.getError().hasPrimaryMismatch()).isEqualTo(mismatch);
    assertThat(response.getLockTtl() > 0).isEqualTo(!mismatch);
    if (!mismatch
        && lock.minCommitTs() != 0
        && callerTs != TimeStamp.MAX
        && lock.mode() != ModelLock.Mode.ASYNC_COMMIT) {
      fixture.model.lock(key, lock.withMinCommitTs(request.getCurrentTs()));
    }
  }

  private void readOwnWrites(long startTs, List<String> keys) {
    BufferBatchGetRequest request =
        BufferBatchGetRequest.newBuilder()
            .setContext(CONTEXT)
            .setVersion(startTs)
            .addAllKeys(wire(fixture.maybeShuffle(keys)))
            .addKeys(wire(fixture.pick(keys)))
            .build();
    List<String> expected = new ArrayList<>();
    for (String key : keys) {
      ModelLock lock = fixture.model.pendingChange(key);
      if (lock != null && lock.startTs() == startTs) {
        expected.add(View.row(key, Objects.requireNonNullElse(lock.value(), ""), 0));
      }
    }
    assertSameResults(
        ReadChecks.rows(
            fixture.awaitSuccess(fixture.stack.txn().bufferBatchGet(request)).getPairsList()),
        expected,
        () -> "writes of transaction " + startTs);
  }

  /**
   * Sends late requests for a finished transaction. They must find its records, and must not change
   * any value.
   */
  void sendLateRequests() {
    if (fixture.model.outcomes.isEmpty()) {
      return;
    }
    Outcome outcome = fixture.pick(fixture.model.outcomes);
    if (outcome.commitTs() == 0) {
      CommitResponse lateCommit =
          fixture.stack.await(commit(outcome.startTs(), fixture.model.nextTs(), outcome.keys()));
      assertThat(lateCommit.getError().hasTxnLockNotFound())
          .as("late commit of %s", outcome)
          .isTrue();
    } else {
      sendLateRequestsForCommitted(outcome, fixture.pick(outcome.keys()));
    }
  }

  private void sendLateRequestsForCommitted(Outcome outcome, String key) {
    long startTs = outcome.startTs();
    TxnKv txn = fixture.stack.txn();
    fixture.awaitSuccess(commit(startTs, outcome.commitTs(), outcome.keys()));
    assertThat(fixture.stack.await(rollBack(startTs, outcome.keys())).getError().getAbort())
        .as("rollback of %s", outcome)
        .contains("Committed");
    CheckSecondaryLocksRequest secondaries =
        CheckSecondaryLocksRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .addKeys(wire(key))
            .build();
    assertThat(
            List.of(
                fixture.awaitSuccess(cleanUp(startTs, key, 0)).getCommitVersion(),
                fixture
                    .awaitSuccess(txn.checkTxnStatus(statusRequest(startTs, key).build()))
                    .getCommitVersion(),
                fixture.awaitSuccess(txn.checkSecondaryLocks(secondaries)).getCommitTs()))
        .as("status of %s on %s", outcome, key)
        .containsOnly(outcome.commitTs());
    boolean known = !fixture.oneIn(4);
    MvccGetByStartTsRequest search =
        MvccGetByStartTsRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(known ? startTs : fixture.model.nextTs())
            .build();
    assertThat(text(fixture.awaitSuccess(txn.mvccGetByStartTs(search)).getKey()))
        .isEqualTo(known ? outcome.keys().getFirst() : "");
    // Rolls back a transaction whose start_ts equals this commit_ts, which sets an overlapped
    // rollback with a GC fence.
    fixture.awaitSuccess(cleanUp(outcome.commitTs(), key, 0));
  }

  private static CheckTxnStatusRequest.Builder statusRequest(long startTs, String key) {
    return CheckTxnStatusRequest.newBuilder()
        .setContext(CONTEXT)
        .setLockTs(startTs)
        .setPrimaryKey(wire(key));
  }

  private CompletionStage<CommitResponse> commit(long startTs, long commitTs, List<String> keys) {
    return fixture
        .stack
        .txn()
        .commit(
            CommitRequest.newBuilder()
                .setContext(CONTEXT)
                .setStartVersion(startTs)
                .setCommitVersion(commitTs)
                .setCommitRole(fixture.oneIn(2) ? CommitRole.Secondary : CommitRole.Unknown)
                .addAllKeys(wire(keys))
                .build());
  }

  private CompletionStage<BatchRollbackResponse> rollBack(long startTs, List<String> keys) {
    BatchRollbackRequest.Builder request = BatchRollbackRequest.newBuilder().setContext(CONTEXT);
    return fixture
        .stack
        .txn()
        .batchRollback(request.setStartVersion(startTs).addAllKeys(wire(keys)).build());
  }

  private CompletionStage<CleanupResponse> cleanUp(long startTs, String key, long currentTs) {
    CleanupRequest.Builder request =
        CleanupRequest.newBuilder().setContext(CONTEXT).setKey(wire(key));
    return fixture
        .stack
        .txn()
        .cleanup(request.setStartVersion(startTs).setCurrentTs(currentTs).build());
  }
}
