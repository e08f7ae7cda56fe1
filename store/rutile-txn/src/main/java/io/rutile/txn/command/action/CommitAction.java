package io.rutile.txn.command.action;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/**
 * Commits a transaction on one key. In the common case, where the lock is present, only the lock is
 * read.
 */
public final class CommitAction {
  private CommitAction() {}

  /**
   * Turns the lock into a commit record. Does nothing if the key is already committed.
   *
   * @param record the key's lock CF record, or null
   * @throws io.rutile.txn.error.TxnException CommitTsExpired, TxnLockNotFound
   */
  public static void commit(
      TxnChanges changes,
      MvccReader reader,
      byte[] encodedKey,
      @Nullable LockRecord record,
      long startTs,
      long commitTs) {
    Lock ownLock = Locks.ownedBy(record, startTs);
    if (record == null || ownLock == null) {
      if (reader.commitRecord(encodedKey, startTs).committedTs() == 0) {
        throw new TxnError.TxnLockNotFound(startTs, commitTs, KeyCodec.decode(encodedKey), null)
            .exception();
      }
      return;
    }
    if (Long.compareUnsigned(commitTs, ownLock.minCommitTs()) < 0) {
      throw new TxnError.CommitTsExpired(
              startTs, commitTs, KeyCodec.decode(encodedKey), ownLock.minCommitTs())
          .exception();
    }
    WriteType type = ownLock.type().writeType();
    if (type == null) {
      // A pessimistic lock that was never prewritten is stale, and is just removed.
      changes.unlock(encodedKey, record, ownLock, 0);
      return;
    }
    changes.putWrite(encodedKey, commitTs, toWrite(ownLock, type, commitTs));
    changes.unlock(encodedKey, record, ownLock, commitTs);
  }

  /** The commit record of a lock. */
  static Write toWrite(Lock lock, WriteType type, long commitTs) {
    boolean overlapped = false;
    for (long rollbackTs : lock.rollbackTs()) {
      overlapped |= rollbackTs == commitTs;
    }
    return new Write(
        type,
        lock.startTs(),
        lock.shortValue(),
        overlapped,
        null,
        lock.lastChange(),
        lock.txnSource());
  }
}
