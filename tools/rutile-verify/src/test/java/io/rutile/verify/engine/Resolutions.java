package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;
import static io.rutile.verify.engine.KeySpace.text;
import static io.rutile.verify.engine.KeySpace.wire;
import static io.rutile.verify.engine.ReadChecks.same;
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
import io.rutile.verify.engine.KeySpace.Run;
import io.rutile.verify.engine.StoreModel.Intent;
import io.rutile.verify.engine.StoreModel.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/** Checks the status of transactions and finishes them, through every RPC that clients use. */
record Resolutions(Fixture f) {
  boolean isBeforePrewrite(long startTs, List<String> keys) {
    return keys.stream().allMatch(key -> f.model.locks(key).get(startTs).isPessimistic());
  }

  /** Ends the transactions whose locks the store may keep only in memory. */
  void releasePessimisticLocks() {
    for (long startTs : f.model.openTransactions()) {
      if (f.model.keysOf(startTs).stream()
          .anyMatch(key -> f.model.locks(key).get(startTs).op() == Op.PessimisticLock)) {
        finish(startTs, f.oneIn(2));
      }
    }
  }

  void finish(long startTs, boolean rollsBack) {
    List<String> keys = f.model.keysOf(startTs);
    if (keys.isEmpty()) {
      return;
    }
    boolean early = isBeforePrewrite(startTs, keys);
    if (early && !f.oneIn(3)) {
      unlock(startTs, keys);
      return;
    }
    long commitTs = rollsBack || early ? 0 : f.model.nextTs();
    if (f.oneIn(4)) {
      resolve(startTs, commitTs, keys);
    } else if (commitTs != 0) {
      f.succeed(commit(startTs, commitTs, f.inAnyOrder(keys)));
    } else if (keys.size() < 4 && f.oneIn(4)) {
      keys.forEach(key -> f.succeed(cleanUp(startTs, key, 0)));
    } else {
      f.succeed(rollBack(startTs, f.inAnyOrder(keys)));
    }
    f.model.finish(startTs, commitTs, keys);
  }

  /** Rolls back pessimistic locks by key, by range, or in the whole region. */
  private void unlock(long startTs, List<String> keys) {
    PessimisticRollbackRequest.Builder request =
        PessimisticRollbackRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .setForUpdateTs(f.model.now());
    switch (f.random.nextInt(3)) {
      case 0 -> request.addAllKeys(wire(keys));
      case 1 -> request.setScope(rangesOf(keys));
      default -> {}
    }
    f.succeed(f.stack.txn().pessimisticRollback(request.build()));
    keys.forEach(key -> f.model.unlock(key, startTs));
  }

  private void resolve(long startTs, long commitTs, List<String> keys) {
    ResolveLockRequest.Builder request = ResolveLockRequest.newBuilder().setContext(CONTEXT);
    request.setStartVersion(startTs).setCommitVersion(commitTs);
    switch (f.random.nextInt(4)) {
      case 0 -> request.addAllKeys(wire(keys));
      case 1 -> request.setScope(rangesOf(keys));
      case 2 ->
          request.clearStartVersion().addTxnInfosBuilder().setTxn(startTs).setStatus(commitTs);
      default -> {}
    }
    f.succeed(f.stack.txn().resolveLock(request.build()));
  }

  private static KeyRanges rangesOf(List<String> keys) {
    KeyRanges.Builder ranges = KeyRanges.newBuilder();
    keys.forEach(key -> ranges.addRanges(new Run(List.of(key), key + "\0").toProto()));
    return ranges.build();
  }

  /** Sends a request about an open transaction that does not end it. */
  void inspect(long startTs, List<String> keys) {
    String key = f.oneIn(2) ? keys.getFirst() : f.pick(keys);
    Intent lock = f.model.locks(key).get(startTs);
    switch (f.random.nextInt(4)) {
      case 0 ->
          assertThat(f.stack.await(cleanUp(startTs, key, startTs)).getError().hasLocked()).isTrue();
      case 1 -> heartBeat(key, lock);
      case 2 -> push(key, lock);
      default -> readOwnWrites(startTs, f.txnKeys.all().keys());
    }
  }

  private void heartBeat(String key, Intent lock) {
    TxnHeartBeatRequest request =
        TxnHeartBeatRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(lock.startTs())
            .setPrimaryLock(wire(key))
            .setAdviseLockTtl(f.random.nextLong(2 * Transactions.LOCK_TTL_MILLIS))
            .setMinCommitTs(f.oneIn(2) ? f.model.nextTs() : 0)
            .build();
    TxnHeartBeatResponse response = f.stack.await(f.stack.txn().txnHeartBeat(request));
    assertThat(response.getError().hasPrimaryMismatch()).isEqualTo(lock.isShared());
    if (lock.mode() == Intent.Mode.PIPELINED && request.getMinCommitTs() != 0) {
      f.model.lock(key, lock.withMinCommitTs(request.getMinCommitTs()));
    }
  }

  /** A reader raises the lock's min_commit_ts above its own timestamp, if the lock has one. */
  private void push(String key, Intent lock) {
    long callerTs = f.oneIn(4) ? TimeStamp.MAX : f.model.nextTs();
    CheckTxnStatusRequest request =
        status(lock.startTs(), key)
            .setCallerStartTs(callerTs)
            .setCurrentTs(f.model.nextTs())
            .setVerifyIsPrimary(f.oneIn(2))
            .setResolvingPessimisticLock(lock.isPessimistic())
            .build();
    CheckTxnStatusResponse response = f.stack.await(f.stack.txn().checkTxnStatus(request));
    boolean mismatch =
        lock.isShared() || (request.getVerifyIsPrimary() && !lock.primary().equals(key));
    assertThat(response.getError().hasPrimaryMismatch()).isEqualTo(mismatch);
    assertThat(response.getLockTtl() > 0).isEqualTo(!mismatch);
    if (!mismatch
        && lock.minCommitTs() != 0
        && callerTs != TimeStamp.MAX
        && lock.mode() != Intent.Mode.ASYNC_COMMIT) {
      f.model.lock(key, lock.withMinCommitTs(request.getCurrentTs()));
    }
  }

  private void readOwnWrites(long startTs, List<String> keys) {
    BufferBatchGetRequest request =
        BufferBatchGetRequest.newBuilder()
            .setContext(CONTEXT)
            .setVersion(startTs)
            .addAllKeys(wire(f.inAnyOrder(keys)))
            .addKeys(wire(f.pick(keys)))
            .build();
    List<String> expected = new ArrayList<>();
    for (String key : keys) {
      Intent lock = f.model.pendingChange(key);
      if (lock != null && lock.startTs() == startTs) {
        expected.add(View.row(key, Objects.requireNonNullElse(lock.value(), ""), 0));
      }
    }
    same(
        ReadChecks.rows(f.succeed(f.stack.txn().bufferBatchGet(request)).getPairsList()),
        expected,
        () -> "writes of transaction " + startTs);
  }

  /**
   * Sends late requests for a finished transaction. They must find its records, and must not change
   * any value.
   */
  void revisit() {
    if (f.model.outcomes.isEmpty()) {
      return;
    }
    Outcome outcome = f.pick(f.model.outcomes);
    if (outcome.commitTs() == 0) {
      CommitResponse late =
          f.stack.await(commit(outcome.startTs(), f.model.nextTs(), outcome.keys()));
      assertThat(late.getError().hasTxnLockNotFound()).as("late commit of %s", outcome).isTrue();
    } else {
      revisitCommitted(outcome, f.pick(outcome.keys()));
    }
  }

  private void revisitCommitted(Outcome outcome, String key) {
    long startTs = outcome.startTs();
    TxnKv txn = f.stack.txn();
    f.succeed(commit(startTs, outcome.commitTs(), outcome.keys()));
    assertThat(f.stack.await(rollBack(startTs, outcome.keys())).getError().getAbort())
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
                f.succeed(cleanUp(startTs, key, 0)).getCommitVersion(),
                f.succeed(txn.checkTxnStatus(status(startTs, key).build())).getCommitVersion(),
                f.succeed(txn.checkSecondaryLocks(secondaries)).getCommitTs()))
        .as("status of %s on %s", outcome, key)
        .containsOnly(outcome.commitTs());
    boolean known = !f.oneIn(4);
    MvccGetByStartTsRequest search =
        MvccGetByStartTsRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartTs(known ? startTs : f.model.nextTs())
            .build();
    assertThat(text(f.succeed(txn.mvccGetByStartTs(search)).getKey()))
        .isEqualTo(known ? outcome.keys().getFirst() : "");
    // Rolls back a transaction whose start_ts equals this commit_ts, which sets an overlapped
    // rollback with a GC fence.
    f.succeed(cleanUp(outcome.commitTs(), key, 0));
  }

  private static CheckTxnStatusRequest.Builder status(long startTs, String key) {
    return CheckTxnStatusRequest.newBuilder()
        .setContext(CONTEXT)
        .setLockTs(startTs)
        .setPrimaryKey(wire(key));
  }

  private CompletionStage<CommitResponse> commit(long startTs, long commitTs, List<String> keys) {
    return f.stack
        .txn()
        .commit(
            CommitRequest.newBuilder()
                .setContext(CONTEXT)
                .setStartVersion(startTs)
                .setCommitVersion(commitTs)
                .setCommitRole(f.oneIn(2) ? CommitRole.Secondary : CommitRole.Unknown)
                .addAllKeys(wire(keys))
                .build());
  }

  private CompletionStage<BatchRollbackResponse> rollBack(long startTs, List<String> keys) {
    BatchRollbackRequest.Builder request = BatchRollbackRequest.newBuilder().setContext(CONTEXT);
    return f.stack
        .txn()
        .batchRollback(request.setStartVersion(startTs).addAllKeys(wire(keys)).build());
  }

  private CompletionStage<CleanupResponse> cleanUp(long startTs, String key, long currentTs) {
    CleanupRequest.Builder request =
        CleanupRequest.newBuilder().setContext(CONTEXT).setKey(wire(key));
    return f.stack.txn().cleanup(request.setStartVersion(startTs).setCurrentTs(currentTs).build());
  }
}
