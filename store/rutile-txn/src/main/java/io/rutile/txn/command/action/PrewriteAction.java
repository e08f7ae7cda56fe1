package io.rutile.txn.command.action;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.proto.kvrpcpb.WriteConflict.Reason;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnError.LockNotFoundReason;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.mvcc.VersionedWrite;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.SharedLocks;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/**
 * Prewrites one key: checks any existing lock, checks for write conflicts, and writes the new lock.
 * This costs one seek in the write CF, and usually none if the transaction holds a pessimistic lock
 * on the key.
 *
 * <p>The order of the checks is part of the protocol, since it decides which error a client gets.
 * Owned by the thread that processes the command.
 */
public final class PrewriteAction {
  private final PrewriteTxn txn;
  private final MvccReader reader;
  private final ConcurrencyManager concurrency;
  private final PrewriteLockWriter writer;

  public PrewriteAction(
      PrewriteTxn txn,
      MvccReader reader,
      ConcurrencyManager concurrency,
      PrewriteLockWriter writer) {
    this.txn = txn;
    this.reader = reader;
    this.concurrency = concurrency;
    this.writer = writer;
  }

  /**
   * Prewrites {@code mutation}.
   *
   * @return the lock's min_commit_ts for async commit and 1PC; 0 if the key cannot be committed
   *     that way
   */
  public long prewrite(PrewriteMutation mutation) {
    if (mutation.mustNotExist()) {
      // Prevents a later commit at or below start_ts from creating the key.
      concurrency.updateMaxTs(txn.startTs(), false);
    }
    LockRecord record = reader.loadLock(mutation.encodedKey());
    LockStatus status = checkLock(mutation, record);
    if (status instanceof LockStatus.Done done) {
      return done.minCommitTs();
    }
    VersionedWrite newest = null;
    boolean isNewestLoaded = false;
    if (status instanceof LockStatus.Amended amended) {
      newest = amended.newest();
      isNewestLoaded = true;
    } else if (!shouldSkipConstraintCheck(mutation)) {
      newest = checkNewerVersions(mutation);
      isNewestLoaded = true;
    }
    if (!(status instanceof LockStatus.Flushed)) {
      checkAssertion(mutation, newest, isNewestLoaded);
    }
    LockType lockType = mutation.lockType();
    if (lockType == null) {
      return minCommitTsWithoutLock();
    }
    LastChange lastChange = isNewestLoaded ? LastChanges.after(newest) : status.lastChange();
    if (lockType == LockType.LOCK && lastChange instanceof LastChange.Unknown) {
      // A Rollback record has no last-change hint. Compute it now, or every later Lock record would
      // inherit the unknown hint.
      long readTs = txn.isPessimistic() ? txn.forUpdateTs() : txn.startTs();
      lastChange = reader.lastChange(mutation.encodedKey(), readTs);
    }
    if (lockType != LockType.LOCK && writer.isRecordingOldValues()) {
      LastChange effective = txn.rangeEmpty() ? LastChange.NOT_EXIST : lastChange;
      writer.addOldValue(LastChanges.oldValue(mutation.encodedKey(), newest, effective));
    }
    return writer.write(mutation, lockType, status, lastChange);
  }

  /**
   * Returns the min_commit_ts for CheckNotExists, which writes nothing and so need not commit above
   * max_ts.
   */
  private long minCommitTsWithoutLock() {
    if (!writer.needsMinCommitTs()) {
      return 0;
    }
    long next = txn.startTs() + 1;
    return Long.compareUnsigned(txn.minCommitTs(), next) > 0 ? txn.minCommitTs() : next;
  }

  /** The state of the key's lock, from the point of view of the prewriting transaction. */
  sealed interface LockStatus {
    /** The last-change hint that is known without another read of the write CF. */
    LastChange lastChange();

    /** The key is not locked. */
    record None() implements LockStatus {
      @Override
      public LastChange lastChange() {
        return LastChange.UNKNOWN;
      }
    }

    /** The transaction's pessimistic lock was lost, but the key has not been written since. */
    record Amended(@Nullable VersionedWrite newest) implements LockStatus {
      @Override
      public LastChange lastChange() {
        return LastChanges.after(newest);
      }
    }

    /** The transaction holds a pessimistic lock, which is in {@code container} if it is shared. */
    record Pessimistic(Lock lock, @Nullable SharedLocks container) implements LockStatus {
      @Override
      public LastChange lastChange() {
        return lock.lastChange();
      }
    }

    /** The transaction's lock from an earlier flush, which will be overwritten. */
    record Flushed(Lock lock) implements LockStatus {
      @Override
      public LastChange lastChange() {
        return lock.lastChange();
      }
    }

    /** The key is prewritten already. */
    record Done(long minCommitTs) implements LockStatus {
      @Override
      public LastChange lastChange() {
        return LastChange.UNKNOWN;
      }
    }
  }

  private LockStatus checkLock(PrewriteMutation mutation, @Nullable LockRecord record) {
    return switch (record) {
      case null -> checkMissingLock(mutation);
      case SharedLocks shared -> checkSharedLock(mutation, shared);
      case Lock lock when lock.startTs() != txn.startTs() ->
          throw otherTxnLockError(mutation, lock);
      case Lock lock when mutation.shared() -> throw lockedError(mutation, lock);
      case Lock lock when lock.isPessimistic() -> checkOwnPessimisticLock(mutation, lock, null);
      case Lock lock -> checkOwnPrewrittenLock(mutation, lock);
    };
  }

  private LockStatus checkMissingLock(PrewriteMutation mutation) {
    if (!mutation.expectsPessimisticLock()) {
      if (mutation.shared()) {
        throw lockNotFound(mutation, LockNotFoundReason.SHARED_LOCK_NOT_HELD);
      }
      return new LockStatus.None();
    }
    // The lock was in memory or pipelined, and was lost. It can be amended if the key has not been
    // written since the transaction started.
    VersionedWrite newest = reader.newestWrite(mutation.encodedKey(), TimeStamp.MAX);
    if (mutation.shared()
        || (newest != null && Long.compareUnsigned(newest.commitTs(), txn.startTs()) >= 0)) {
      throw lockNotFound(mutation, LockNotFoundReason.LOCK_MISSING_AMEND_FAIL);
    }
    return new LockStatus.Amended(newest);
  }

  private LockStatus checkSharedLock(PrewriteMutation mutation, SharedLocks shared) {
    Lock ownLock = shared.member(txn.startTs());
    if (ownLock == null) {
      if (mutation.shared()) {
        throw lockNotFound(mutation, LockNotFoundReason.LOCK_MISSING_AMEND_FAIL);
      }
      throw lockedError(mutation, shared);
    }
    if (!mutation.shared()) {
      throw new TxnError.BadRequest(
              "a key that is locked in shared mode can only be prewritten as SharedLock")
          .exception();
    }
    return ownLock.isPessimistic()
        ? checkOwnPessimisticLock(mutation, ownLock, shared)
        : new LockStatus.Done(0);
  }

  private LockStatus checkOwnPessimisticLock(
      PrewriteMutation mutation, Lock lock, @Nullable SharedLocks container) {
    if (!txn.isPessimistic()) {
      throw new TxnError.LockTypeNotMatch(txn.startTs(), mutation.rawKey(), true).exception();
    }
    Long expected = mutation.expectedForUpdateTs();
    if (expected != null && lock.forUpdateTs() != expected) {
      throw lockNotFound(mutation, LockNotFoundReason.LOCK_FOR_UPDATE_TS_MISMATCH);
    }
    return new LockStatus.Pessimistic(lock, container);
  }

  private LockStatus checkOwnPrewrittenLock(PrewriteMutation mutation, Lock lock) {
    if (txn.generation() > 0 && Long.compareUnsigned(lock.generation(), txn.generation()) >= 0) {
      return new LockStatus.Done(0); // a stale flush
    }
    if (lock.generation() > 0 && mutation.mustNotExist() && lock.type() == LockType.PUT) {
      throw new TxnError.AlreadyExist(mutation.rawKey()).exception();
    }
    return txn.generation() > 0
        ? new LockStatus.Flushed(lock)
        : new LockStatus.Done(lock.useAsyncCommit() ? lock.minCommitTs() : 0);
  }

  private TxnException otherTxnLockError(PrewriteMutation mutation, Lock lock) {
    return mutation.expectsPessimisticLock() && !mutation.shared()
        ? lockNotFound(mutation, LockNotFoundReason.LOCK_TS_MISMATCH)
        : lockedError(mutation, lock);
  }

  /**
   * Returns KeyIsLocked. A pessimistic transaction already holds locks on the rows that it writes,
   * so another transaction's lock on one of its unlocked keys, such as an index key, protects
   * nothing. Such a lock is reported with TTL 0, so that the client resolves it immediately.
   */
  private TxnException lockedError(PrewriteMutation mutation, LockRecord record) {
    LockRecord reported =
        txn.isPessimistic() && !mutation.shared() && record instanceof Lock lock
            ? lock.toBuilder().ttl(0).build()
            : record;
    return new TxnError.KeyIsLocked(LockInfos.of(mutation.rawKey(), reported)).exception();
  }

  private TxnException lockNotFound(PrewriteMutation mutation, LockNotFoundReason reason) {
    return new TxnError.PessimisticLockNotFound(txn.startTs(), mutation.rawKey(), reason)
        .exception();
  }

  private boolean shouldSkipConstraintCheck(PrewriteMutation mutation) {
    if (!txn.isPessimistic()) {
      return txn.skipConstraintCheck();
    }
    return switch (mutation.action()) {
      case DO_PESSIMISTIC_CHECK, UNRECOGNIZED -> true;
      case SKIP_PESSIMISTIC_CHECK -> !txn.retry();
      case DO_CONSTRAINT_CHECK -> false;
    };
  }

  /** Checks for write conflicts, and returns the record that decided the check. */
  private @Nullable VersionedWrite checkNewerVersions(PrewriteMutation mutation) {
    long from = TimeStamp.MAX;
    while (true) {
      VersionedWrite version = reader.newestWrite(mutation.encodedKey(), from);
      if (version == null) {
        return null;
      }
      if (!checkVersion(mutation, version)) {
        from = version.commitTs() - 1;
        continue;
      }
      checkNotExists(mutation, version);
      return version;
    }
  }

  /** Checks one record for a conflict. Returns false if an older record must be read to decide. */
  private boolean checkVersion(PrewriteMutation mutation, VersionedWrite version) {
    boolean isRollback = version.write().type() == WriteType.ROLLBACK;
    if (version.commitTs() == txn.startTs()
        && (isRollback || version.write().hasOverlappedRollback())) {
      throw conflict(mutation, version, Reason.SelfRolledBack);
    }
    boolean isAfterStartTs = Long.compareUnsigned(version.commitTs(), txn.startTs()) > 0;
    if (!txn.isPessimistic()) {
      if (isAfterStartTs) {
        throw conflict(mutation, version, Reason.Optimistic);
      }
      return true;
    }
    if (isAfterStartTs && mutation.action() == PessimisticAction.DO_CONSTRAINT_CHECK) {
      throw conflict(mutation, version, Reason.LazyUniquenessCheck);
    }
    if (Long.compareUnsigned(version.commitTs(), txn.forUpdateTs()) > 0) {
      if (isRollback) {
        return false;
      }
      throw lockNotFound(mutation, LockNotFoundReason.NON_LOCK_KEY_CONFLICT);
    }
    return true;
  }

  private TxnException conflict(PrewriteMutation mutation, VersionedWrite version, Reason reason) {
    return new TxnError.Conflict(
            txn.startTs(),
            version.write().startTs(),
            version.commitTs(),
            mutation.rawKey(),
            txn.primary(),
            reason)
        .exception();
  }

  private void checkNotExists(PrewriteMutation mutation, VersionedWrite newest) {
    if (mutation.mustNotExist() && Existence.exists(reader, mutation.encodedKey(), newest)) {
      throw new TxnError.AlreadyExist(mutation.rawKey()).exception();
    }
  }

  private void checkAssertion(
      PrewriteMutation mutation, @Nullable VersionedWrite newest, boolean isNewestLoaded) {
    TxnError.AssertionFailed failure =
        Assertions.check(txn, reader, mutation, newest, isNewestLoaded);
    if (failure == null) {
      return;
    }
    if (shouldSkipConstraintCheck(mutation)) {
      // Prefer to report a write conflict or an existing key, which would explain the failure.
      checkNewerVersions(mutation);
    }
    throw failure.exception();
  }
}
