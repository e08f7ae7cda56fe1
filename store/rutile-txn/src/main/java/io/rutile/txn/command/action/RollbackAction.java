package io.rutile.txn.command.action;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.mvcc.CommitRecord;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.mvcc.VersionedWrite;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Rolls back a transaction on one key, and writes a rollback record so that a late prewrite fails.
 *
 * <p>A rollback record is stored at the transaction's start_ts. It is protected if other
 * transactions rely on it, as they do for the primary key. Unprotected records are collapsed: a
 * newer record removes the previous one. If another transaction's commit record occupies that
 * timestamp, a protected rollback sets the overlapped rollback flag on that record. It also sets a
 * GC fence, so that readers do not mistake the rewritten record for the newest version after newer
 * versions were collected.
 */
public final class RollbackAction {
  /** What to do if the key has neither a lock nor a record of the transaction. */
  public enum IfMissing {
    /** Write an unprotected rollback, and collapse an older one. */
    ROLL_BACK,
    /** Write a protected rollback. */
    ROLL_BACK_PROTECTED,
    /** Fail with TxnNotFound. */
    FAIL
  }

  private RollbackAction() {}

  /**
   * Rolls back an existing lock.
   *
   * @param record the key's lock CF record
   * @param ownLock the transaction's lock: the record itself or a member of it
   * @param collapse whether to remove an older unprotected rollback record
   */
  public static void rollBackLock(
      TxnChanges changes,
      MvccReader reader,
      byte[] encodedKey,
      LockRecord record,
      Lock ownLock,
      boolean collapse) {
    long startTs = ownLock.startTs();
    CommitRecord commitRecord = reader.commitRecord(encodedKey, startTs);
    if (commitRecord.committedTs() != 0 && !ownLock.isPessimistic()) {
      throw new TxnError.Committed(startTs, commitRecord.committedTs(), KeyCodec.decode(encodedKey))
          .exception();
    }
    if (commitRecord instanceof CommitRecord.None none) {
      if (ownLock.type() == LockType.PUT && ownLock.shortValue() == null) {
        changes.deleteValue(encodedKey, startTs);
      }
      // An unprotected rollback writes nothing if it overlaps a commit record. But CDC has already
      // sent the prewrite, and needs a record in order to send the rollback.
      boolean sentToCdc = ownLock.type() == LockType.PUT || ownLock.type() == LockType.DELETE;
      boolean isProtected =
          ownLock.generation() > 0
              || ownLock.isPrimary(KeyCodec.decode(encodedKey))
              || (sentToCdc && none.overlapped() != null);
      putRollback(changes, encodedKey, startTs, isProtected, none.overlapped());
      if (collapse) {
        collapsePrevious(changes, reader, encodedKey, startTs);
      }
    }
    changes.unlock(encodedKey, record, ownLock, 0);
  }

  /**
   * Determines the status of a transaction that has no lock on the key, and handles a missing
   * record as {@code ifMissing} says.
   *
   * @param otherLock another transaction's lock on the key, or null
   */
  public static TxnStatusResult statusWithoutLock(
      TxnChanges changes,
      MvccReader reader,
      byte[] encodedKey,
      long startTs,
      @Nullable LockRecord otherLock,
      IfMissing ifMissing,
      boolean resolvingPessimisticLock) {
    CommitRecord commitRecord = reader.commitRecord(encodedKey, startTs);
    if (commitRecord.committedTs() != 0) {
      return new TxnStatusResult.Committed(commitRecord.committedTs());
    }
    if (!(commitRecord instanceof CommitRecord.None none)) {
      return TxnStatusResult.ROLLED_BACK;
    }
    if (ifMissing == IfMissing.FAIL) {
      throw new TxnError.TxnNotFound(startTs, KeyCodec.decode(encodedKey)).exception();
    }
    if (resolvingPessimisticLock) {
      return TxnStatusResult.NOT_FOUND;
    }
    boolean isProtected = ifMissing == IfMissing.ROLL_BACK_PROTECTED;
    if (!isProtected) {
      collapsePrevious(changes, reader, encodedKey, startTs);
    }
    if (none.overlapped() == null) {
      recordInOtherTxnLock(changes, encodedKey, startTs, otherLock, isProtected);
    }
    putRollback(changes, encodedKey, startTs, isProtected, none.overlapped());
    return TxnStatusResult.ROLLED_BACK_NOW;
  }

  /**
   * Ensures that a transaction without a prewritten lock on the key never gets one. Removes its
   * pessimistic lock, and writes a protected rollback unless it already has a record.
   *
   * @param record the key's lock CF record, or null
   * @return the transaction's previous record
   */
  public static CommitRecord forbidPrewrite(
      TxnChanges changes,
      MvccReader reader,
      byte[] encodedKey,
      long startTs,
      @Nullable LockRecord record) {
    CommitRecord commitRecord = reader.commitRecord(encodedKey, startTs);
    Lock ownLock = Locks.ownedBy(record, startTs);
    if (record != null && ownLock != null) {
      changes.unlock(encodedKey, record, ownLock, 0);
    }
    if (commitRecord instanceof CommitRecord.None none) {
      if (ownLock == null) {
        recordInOtherTxnLock(changes, encodedKey, startTs, record, true);
      }
      putRollback(changes, encodedKey, startTs, true, none.overlapped());
      collapsePrevious(changes, reader, encodedKey, startTs);
    }
    return commitRecord;
  }

  /**
   * Records a protected rollback in another transaction's async-commit lock, if that transaction
   * may still commit at the same timestamp. The rollback would otherwise be overwritten by that
   * commit.
   */
  static void recordInOtherTxnLock(
      TxnChanges changes,
      byte[] encodedKey,
      long startTs,
      @Nullable LockRecord otherLock,
      boolean isProtected) {
    if (isProtected
        && otherLock instanceof Lock lock
        && lock.useAsyncCommit()
        && Long.compareUnsigned(lock.minCommitTs(), startTs) <= 0) {
      long[] rollbackTs = Arrays.copyOf(lock.rollbackTs(), lock.rollbackTs().length + 1);
      rollbackTs[rollbackTs.length - 1] = startTs;
      changes.putLock(encodedKey, lock.toBuilder().rollbackTs(rollbackTs).build());
    }
  }

  static void putRollback(
      TxnChanges changes,
      byte[] encodedKey,
      long startTs,
      boolean isProtected,
      CommitRecord.@Nullable Overlapped overlapped) {
    if (overlapped == null) {
      changes.putWrite(encodedKey, startTs, Write.rollback(startTs, isProtected));
    } else if (isProtected) {
      changes.putWrite(
          encodedKey, startTs, overlapped.write().withOverlappedRollback(overlapped.gcFence()));
    }
  }

  static void collapsePrevious(
      TxnChanges changes, MvccReader reader, byte[] encodedKey, long startTs) {
    VersionedWrite previous = reader.newestWrite(encodedKey, startTs);
    if (previous != null
        && previous.write().type() == WriteType.ROLLBACK
        && !previous.write().isProtectedRollback()) {
      changes.deleteWrite(encodedKey, previous.commitTs());
    }
  }
}
