package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.deadlock.WaitForEntry;
import io.rutile.proto.kvrpcpb.Deadlock;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockKeyResultType;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockWakeUpMode;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.WriteConflict;
import io.rutile.txn.deadlock.KeyHash;
import io.rutile.txn.testing.SingleEngineKv;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests pessimistic lock waits: the wake-up order and the responses. */
class PessimisticLockTest extends PessimisticLockFixture {
  @Test
  void p2LockedKeysFailAtOnceOrAfterTheWaitTimeout() {
    lock(10, "k");
    assertThat(onlyError(send(lockOf(20, "k", NO_WAIT))).getLocked().getLockVersion())
        .isEqualTo(10);
    var waiting = sendWaiting(lockOf(20, "k", 5));
    advanceMillis(4);
    assertThat(waiting).isNotDone();
    advanceMillis(1);
    assertThat(onlyError(waiting).getLocked().getLockVersion()).isEqualTo(10);
    assertThat(await(waiting).getExecDetailsV2().getWriteDetail().getPessimisticLockWaitNanos())
        .isEqualTo(TimeUnit.MILLISECONDS.toNanos(5));
    var longest = sendWaiting(lockOf(20, "k", 3_600_000));
    advanceMillis(1_000);
    assertThat(onlyError(longest).hasLocked()).isTrue();
    assertThat(waits()).isEmpty();
  }

  @Test
  void p3AWaiterGetsAConflictWithTheHoldersCommitTs() {
    lock(10, "k");
    var waiting = sendWaiting(lockOf(20, "k", DEFAULT_WAIT));
    write(10, 30, "k", "v");
    WriteConflict conflict = onlyError(waiting).getConflict();
    assertThat(conflict.getReason()).isEqualTo(WriteConflict.Reason.PessimisticRetry);
    assertThat(conflict.getStartTs()).isEqualTo(20);
    assertThat(conflict.getConflictTs()).isEqualTo(10);
    assertThat(conflict.getConflictCommitTs()).isEqualTo(30);
    assertThat(conflict.getKey()).isEqualTo(bytes("k"));
    assertThat(conflict.getPrimary()).isEqualTo(bytes("primary-20"));
  }

  @Test
  void aWaiterGetsAConflictWithoutCommitTsAfterARollback() {
    lock(10, "k");
    var waiting = sendWaiting(lockOf(20, "k", DEFAULT_WAIT));
    rollback(10, "k");
    WriteConflict conflict = onlyError(waiting).getConflict();
    assertThat(conflict.getConflictTs()).isEqualTo(10);
    assertThat(conflict.getConflictCommitTs()).isZero();
  }

  @Test
  void p4AResumedWaiterTakesTheLockAboveTheCommit() {
    lock(10, "k");
    var waiting =
        sendWaiting(
            lockOf(20, "k", DEFAULT_WAIT)
                .setReturnValues(true)
                .setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock));
    write(10, 30, "k", "v");
    PessimisticLockResponse response = await(waiting);
    assertThat(response.getErrorsList()).isEmpty();
    assertThat(response.getResults(0).getType())
        .isEqualTo(PessimisticLockKeyResultType.LockResultLockedWithConflict);
    assertThat(response.getResults(0).getValue()).isEqualTo(bytes("v"));
    assertThat(response.getResults(0).getLockedWithConflictTs()).isEqualTo(30);
    KeyError held = onlyError(send(lockOf(40, "k", NO_WAIT)));
    assertThat(held.getLocked().getLockVersion()).isEqualTo(20);
    assertThat(held.getLocked().getLockForUpdateTs()).isEqualTo(30);
  }

  @Test
  void aKilledStatementsWaiterDoesNotTakeTheLockAfterItsRollback() {
    lock(10, "k");
    var killed = sendWaiting(fairLock(20));
    var laterStatement = sendWaiting(fairLock(30).setForUpdateTs(35));
    rollback(20, "k");
    rollback(30, "k");
    assertThat(onlyError(killed).getLocked().getLockVersion()).isEqualTo(10);
    assertThat(laterStatement).isNotDone();
    rollback(10, "k");
    assertThat(await(laterStatement).getErrorsList()).isEmpty();
  }

  @Test
  void aRollbackWithoutKeysEndsTheWaitsOfItsTransaction() {
    lock(10, "k");
    var killed = sendWaiting(fairLock(20));
    var rollback =
        PessimisticRollbackRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(20)
            .setForUpdateTs(20);
    await(store.storage().txn().pessimisticRollback(rollback.build()));
    assertThat(onlyError(killed).hasLocked()).isTrue();
    write(10, 30, "k", "v");
    lock(40, "k");
  }

  private static PessimisticLockRequest.Builder fairLock(long startTs) {
    return lockOf(startTs, "k", DEFAULT_WAIT)
        .setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock);
  }

  @Test
  void aResumedWaiterThatEndsWithoutTheLockWakesTheNext() {
    lock(10, "k");
    var absentKeyWaiter =
        sendWaiting(
            lockOf(20, "k", DEFAULT_WAIT)
                .setReturnValues(true)
                .setLockOnlyIfExists(true)
                .setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock));
    var next = sendWaiting(lockOf(30, "k", DEFAULT_WAIT));
    rollback(10, "k");
    assertThat(await(absentKeyWaiter).getErrorsList()).isEmpty();
    assertThat(onlyError(next).getConflict().getConflictTs()).isEqualTo(10);
  }

  @Test
  void p10OlderTransactionsAreWokenFirstAndTheOthersAfterTheDelay() {
    lock(10, "k");
    var young = sendWaiting(lockOf(40, "k", DEFAULT_WAIT));
    var old = sendWaiting(lockOf(20, "k", DEFAULT_WAIT));
    var middle = sendWaiting(lockOf(30, "k", DEFAULT_WAIT));
    write(10, 50, "k", "v");
    assertThat(onlyError(old).hasConflict()).isTrue();
    advanceMillis(19);
    assertThat(middle).isNotDone();
    assertThat(young).isNotDone();
    advanceMillis(1);
    assertThat(onlyError(middle).getConflict().getConflictCommitTs()).isEqualTo(50);
    assertThat(onlyError(young).getConflict().getConflictCommitTs()).isEqualTo(50);
  }

  @Test
  void theSweepStopsAtTheFirstWaiterThatTakesTheLock() {
    lock(10, "k");
    var first = sendWaiting(lockOf(20, "k", DEFAULT_WAIT));
    var resumed =
        sendWaiting(
            lockOf(30, "k", DEFAULT_WAIT)
                .setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock));
    var last = sendWaiting(lockOf(40, "k", DEFAULT_WAIT));
    rollback(10, "k");
    assertThat(onlyError(first).hasConflict()).isTrue();
    advanceMillis(20);
    assertThat(await(resumed).getResults(0).getType())
        .isEqualTo(PessimisticLockKeyResultType.LockResultNormal);
    advanceMillis(100);
    assertThat(last).isNotDone();
    rollback(30, "k");
    assertThat(onlyError(last).getConflict().getConflictTs()).isEqualTo(30);
  }

  @Test
  void p9TwoTransactionsDeadlock() {
    lock(10, "a");
    lock(20, "b");
    var first = sendWaiting(lockOf(10, "b", DEFAULT_WAIT));
    Deadlock deadlock = onlyError(send(lockOf(20, "a", DEFAULT_WAIT))).getDeadlock();
    assertThat(deadlock.getLockTs()).isEqualTo(10);
    assertThat(deadlock.getLockKey()).isEqualTo(bytes("a"));
    assertThat(deadlock.getDeadlockKeyHash()).isEqualTo(KeyHash.of("b".getBytes()));
    assertThat(deadlock.getWaitChainList())
        .extracting(WaitForEntry::getTxn)
        .containsExactly(10L, 20L);
    assertThat(deadlock.getWaitChainList())
        .extracting(WaitForEntry::getWaitForTxn)
        .containsExactly(20L, 10L);
    assertThat(first).isNotDone();
    rollback(20, "b");
    assertThat(onlyError(first).hasConflict()).isTrue();
  }

  @Test
  void p9ThreeTransactionsDeadlock() {
    lock(10, "a");
    lock(20, "b");
    lock(30, "c");
    sendWaiting(lockOf(10, "b", DEFAULT_WAIT));
    sendWaiting(lockOf(20, "c", DEFAULT_WAIT));
    Deadlock deadlock = onlyError(send(lockOf(30, "a", DEFAULT_WAIT))).getDeadlock();
    assertThat(deadlock.getWaitChainList())
        .extracting(WaitForEntry::getTxn)
        .containsExactly(10L, 20L, 30L);
    assertThat(deadlock.getWaitChain(2).getKey()).isEqualTo(bytes("a"));
  }

  @Test
  void finishedWaitsCauseNoDeadlock() {
    lock(10, "a");
    lock(20, "b");
    var ended = sendWaiting(lockOf(10, "b", 5));
    advanceMillis(5);
    assertThat(onlyError(ended).hasLocked()).isTrue();
    sendWaiting(lockOf(20, "a", DEFAULT_WAIT));
  }

  @Test
  void firstLocksSkipDeadlockDetection() {
    lock(10, "a");
    lock(20, "b");
    sendWaiting(lockOf(10, "b", DEFAULT_WAIT));
    sendWaiting(lockOf(20, "a", DEFAULT_WAIT).setIsFirstLock(true));
  }

  @Test
  void waitersFollowANewHolderAndItsDeadlocksAreDetected() {
    lock(10, "k");
    lock(40, "x");
    var resumed =
        sendWaiting(
            lockOf(20, "k", DEFAULT_WAIT)
                .setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock));
    var deadlocked = sendWaiting(lockOf(40, "k", DEFAULT_WAIT));
    var other = sendWaiting(lockOf(20, "x", DEFAULT_WAIT));
    rollback(10, "k");
    assertThat(await(resumed).getErrorsList()).isEmpty();
    while (waits().stream().anyMatch(wait -> wait.getWaitForTxn() == 10)) {
      Thread.onSpinWait();
    }
    advanceMillis(100);
    assertThat(onlyError(deadlocked).getDeadlock().getLockTs()).isEqualTo(20);
    assertThat(other).isNotDone();
  }

  @Test
  void waitersWaitForANewPrewriteLockOnTheKey() {
    lock(10, "k");
    var first = sendWaiting(lockOf(20, "k", DEFAULT_WAIT));
    sendWaiting(lockOf(30, "k", DEFAULT_WAIT));
    rollback(10, "k");
    assertThat(onlyError(first).hasConflict()).isTrue();
    PrewriteRequest prewrite =
        PrewriteRequest.newBuilder()
            .setContext(CONTEXT)
            .addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(bytes("k")))
            .setPrimaryLock(bytes("k"))
            .setStartVersion(50)
            .setLockTtl(3_000)
            .build();
    assertThat(await(store.storage().txn().prewrite(prewrite)).getErrorsList()).isEmpty();
    assertThat(waits()).extracting(WaitForEntry::getWaitForTxn).containsExactly(50L);
  }

  @Test
  void refreshingASharedLockKeepsWaitsOnAllHolders() {
    assertThat(await(send(shared(10, 10))).getErrorsList()).isEmpty();
    assertThat(await(send(shared(11, 11))).getErrorsList()).isEmpty();
    assertThat(onlyError(send(lockOf(20, "k", DEFAULT_WAIT))).hasLocked())
        .as("closes the shared lock to new holders")
        .isTrue();
    sendWaiting(lockOf(20, "k", DEFAULT_WAIT));
    assertThat(await(send(shared(10, 15))).getErrorsList()).isEmpty();
    assertThat(waits()).extracting(WaitForEntry::getWaitForTxn).containsExactlyInAnyOrder(10L, 11L);
  }

  @Test
  void aResumedWaiterKeepsItsOriginalDeadline() {
    lock(10, "k");
    var late =
        sendWaiting(
            lockOf(20, "k", DEFAULT_WAIT)
                .setContext(CONTEXT.toBuilder().setMaxExecutionDurationMs(100))
                .setWakeUpMode(PessimisticLockWakeUpMode.WakeUpModeForceLock));
    advanceMillis(200);
    rollback(10, "k");
    assertThat(await(late).getRegionError().getServerIsBusy().getReason())
        .isEqualTo("deadline is exceeded");
    lock(30, "k");
  }

  @Test
  void p13WaitsAreListed() {
    lock(10, "k");
    sendWaiting(
        lockOf(20, "k", DEFAULT_WAIT)
            .setContext(CONTEXT.toBuilder().setResourceGroupTag(bytes("group"))));
    advanceMillis(7);
    assertThat(waits()).hasSize(1);
    WaitForEntry wait = waits().getFirst();
    assertThat(wait.getTxn()).isEqualTo(20);
    assertThat(wait.getWaitForTxn()).isEqualTo(10);
    assertThat(wait.getKey()).isEqualTo(bytes("k"));
    assertThat(wait.getKeyHash()).isEqualTo(KeyHash.of("k".getBytes()));
    assertThat(wait.getResourceGroupTag()).isEqualTo(bytes("group"));
    assertThat(wait.getWaitTime()).isEqualTo(7);
  }

  @Test
  void waitersGetNotLeaderWhenLeadershipIsLost() {
    lock(10, "k");
    var waiting = sendWaiting(lockOf(20, "k", DEFAULT_WAIT));
    store.storage().onRegionLost(SingleEngineKv.REGION_ID);
    assertThat(await(waiting).getRegionError().hasNotLeader()).isTrue();
  }
}
