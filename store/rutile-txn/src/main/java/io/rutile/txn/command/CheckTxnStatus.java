package io.rutile.txn.command;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Action;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.txn.command.action.CleanupAction;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.RollbackAction;
import io.rutile.txn.command.action.RollbackAction.IfMissing;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.command.action.TxnStatusResult;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.CommitRecord;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks a transaction's status at its primary key, for a caller that is blocked by one of the
 * transaction's locks. Rolls the transaction back if its TTL has expired. Otherwise, if the lock
 * has a min_commit_ts, pushes it above the caller's start_ts, so that the caller can read past the
 * lock. An async-commit lock is neither rolled back nor pushed, unless the request sets
 * force_sync_commit.
 */
public final class CheckTxnStatus extends Command<CheckTxnStatusResponse> {
  private final CheckTxnStatusRequest request;
  private final byte[] rawKey;
  private final byte[] encodedKey;

  public CheckTxnStatus(CheckTxnStatusRequest request) {
    super(
        "check_txn_status",
        request.getContext(),
        Requests.encode(List.of(request.getPrimaryKey())));
    this.request = request;
    this.encodedKey = latchKeys().getFirst();
    this.rawKey = request.getPrimaryKey().toByteArray();
  }

  @Override
  public boolean isAllowedOnAlmostFullDisk() {
    return true;
  }

  @Override
  public boolean mayRunInline() {
    return true;
  }

  @Override
  public WriteResult<CheckTxnStatusResponse> process(CommandEnv env) {
    Requests.checkStartTs(request.getLockTs());
    raiseMaxTs(env.concurrency());
    TxnChanges changes = new TxnChanges();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      LockRecord record = reader.loadLock(encodedKey);
      // A shared lock is never a primary lock. A shared lock that only other transactions hold is
      // treated below like any other transaction's lock.
      if (record instanceof SharedLocks shared && shared.member(request.getLockTs()) != null) {
        throw new TxnError.PrimaryMismatch(LockInfos.of(rawKey, shared)).exception();
      }
      if (record instanceof Lock lock && lock.startTs() == request.getLockTs()) {
        return statusWithLock(changes, reader, lock);
      }
      return statusWithoutLock(changes, reader, record);
    }
  }

  private void raiseMaxTs(ConcurrencyManager concurrency) {
    boolean exact = Requests.needsExactTsCheck(context());
    concurrency.updateMaxTs(request.getLockTs(), exact);
    concurrency.updateMaxTs(request.getCurrentTs(), exact);
    concurrency.updateMaxTs(request.getCallerStartTs(), exact);
  }

  private WriteResult<CheckTxnStatusResponse> statusWithLock(
      TxnChanges changes, MvccReader reader, Lock lock) {
    if (request.getVerifyIsPrimary() && !lock.isPrimary(rawKey)) {
      if (request.getResolvingPessimisticLock() || !lock.isPessimistic()) {
        throw new TxnError.PrimaryMismatch(LockInfos.of(rawKey, lock)).exception();
      }
      // A pessimistic lock that names another primary is stale, since the primary has changed.
      WriteResult<CheckTxnStatusResponse> status = statusWithoutLock(changes, reader, null);
      changes.unlock(encodedKey, lock, lock, 0);
      return status;
    }
    if (lock.useAsyncCommit() && !request.getForceSyncCommit()) {
      return uncommittedResult(changes, lock, Action.NoAction);
    }
    if (lock.isPessimistic() && lock.lockedWithConflict()) {
      // A lock taken despite a conflict may have been taken after its transaction ended.
      CommitRecord commitRecord = reader.commitRecord(encodedKey, lock.startTs());
      if (commitRecord.committedTs() != 0 || commitRecord.isRolledBack()) {
        changes.unlock(encodedKey, lock, lock, 0);
        return finishedResult(changes, commitRecord.committedTs());
      }
    }
    if (CleanupAction.isExpired(lock, request.getCurrentTs())) {
      return rollBackExpired(changes, reader, lock);
    }
    return pushMinCommitTs(changes, lock);
  }

  private WriteResult<CheckTxnStatusResponse> rollBackExpired(
      TxnChanges changes, MvccReader reader, Lock lock) {
    if (lock.isPessimistic() && request.getResolvingPessimisticLock()) {
      changes.unlock(encodedKey, lock, lock, 0);
      return result(changes, Action.TTLExpirePessimisticRollback);
    }
    RollbackAction.rollBackLock(changes, reader, encodedKey, lock, lock, true);
    return result(changes, Action.TTLExpireRollback);
  }

  /** Pushes min_commit_ts above the caller's start_ts, if the lock's client supports that. */
  private WriteResult<CheckTxnStatusResponse> pushMinCommitTs(TxnChanges changes, Lock lock) {
    long callerStartTs = request.getCallerStartTs();
    Lock pushed = lock;
    if (lock.minCommitTs() != 0
        && !TimeStamp.isMax(callerStartTs)
        && Long.compareUnsigned(callerStartTs, lock.minCommitTs()) >= 0) {
      long currentTs = request.getCurrentTs();
      long minCommitTs =
          Long.compareUnsigned(currentTs, callerStartTs + 1) > 0 ? currentTs : callerStartTs + 1;
      pushed = lock.toBuilder().minCommitTs(minCommitTs).build();
      changes.putLock(encodedKey, pushed);
    }
    boolean isAboveCaller =
        callerStartTs != 0 && Long.compareUnsigned(pushed.minCommitTs(), callerStartTs) > 0;
    return uncommittedResult(
        changes,
        pushed,
        isAboveCaller || TimeStamp.isMax(callerStartTs)
            ? Action.MinCommitTSPushed
            : Action.NoAction);
  }

  private WriteResult<CheckTxnStatusResponse> statusWithoutLock(
      TxnChanges changes, MvccReader reader, @Nullable LockRecord otherLock) {
    IfMissing ifMissing =
        request.getRollbackIfNotExist() ? IfMissing.ROLL_BACK_PROTECTED : IfMissing.FAIL;
    TxnStatusResult status =
        RollbackAction.statusWithoutLock(
            changes,
            reader,
            encodedKey,
            request.getLockTs(),
            otherLock,
            ifMissing,
            request.getResolvingPessimisticLock());
    return switch (status) {
      case TxnStatusResult.Committed committed -> finishedResult(changes, committed.commitTs());
      case TxnStatusResult.RolledBack _ -> finishedResult(changes, 0);
      case TxnStatusResult.RolledBackNow _ -> result(changes, Action.LockNotExistRollback);
      case TxnStatusResult.NotFound _ -> result(changes, Action.LockNotExistDoNothing);
    };
  }

  private WriteResult<CheckTxnStatusResponse> finishedResult(TxnChanges changes, long commitTs) {
    return WriteResult.<CheckTxnStatusResponse>builder()
        .changes(changes)
        .status(request.getLockTs(), commitTs)
        .build(CheckTxnStatusResponse.newBuilder().setCommitVersion(commitTs).build());
  }

  private WriteResult<CheckTxnStatusResponse> uncommittedResult(
      TxnChanges changes, Lock lock, Action action) {
    return WriteResult.<CheckTxnStatusResponse>builder()
        .changes(changes)
        .build(
            CheckTxnStatusResponse.newBuilder()
                .setLockTtl(lock.ttl())
                .setLockInfo(LockInfos.of(lock.primary(), lock)) // keyed by the primary, as in TiKV
                .setAction(action)
                .build());
  }

  private static WriteResult<CheckTxnStatusResponse> result(TxnChanges changes, Action action) {
    return WriteResult.<CheckTxnStatusResponse>builder()
        .changes(changes)
        .build(CheckTxnStatusResponse.newBuilder().setAction(action).build());
  }

  @Override
  public CheckTxnStatusResponse failure(TxnException exception) {
    return CheckTxnStatusResponse.newBuilder().setError(KeyErrors.of(exception)).build();
  }

  @Override
  public CheckTxnStatusResponse regionError(Error error) {
    return CheckTxnStatusResponse.newBuilder().setRegionError(error).build();
  }
}
