package io.rutile.txn.command.action;

import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.txn.command.action.RollbackAction.IfMissing;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import org.jspecify.annotations.Nullable;

/** Rolls back a transaction on one key, whether or not its lock is present. */
public final class CleanupAction {
  private CleanupAction() {}

  /** Whether the lock's TTL has expired. Always false for a {@code currentTs} of 0. */
  public static boolean isExpired(Lock lock, long currentTs) {
    return TimeStamp.physicalMillis(lock.startTs()) + lock.ttl()
        < TimeStamp.physicalMillis(currentTs);
  }

  /**
   * Rolls back the key.
   *
   * @param record the key's lock CF record, or null
   * @param currentTs fail with KeyIsLocked unless the lock has expired by then; 0 to ignore the TTL
   * @param protect whether to write a protected rollback if the transaction has no lock on the key
   * @throws io.rutile.txn.error.TxnException KeyIsLocked, Committed
   */
  public static void cleanUp(
      TxnChanges changes,
      MvccReader reader,
      byte[] encodedKey,
      @Nullable LockRecord record,
      long startTs,
      long currentTs,
      boolean protect) {
    Lock ownLock = Locks.ownedBy(record, startTs);
    if (record != null && ownLock != null) {
      if (currentTs != 0 && !isExpired(ownLock, currentTs)) {
        throw new TxnError.KeyIsLocked(LockInfos.of(KeyCodec.decode(encodedKey), ownLock))
            .exception();
      }
      RollbackAction.rollBackLock(changes, reader, encodedKey, record, ownLock, !protect);
      return;
    }
    TxnStatusResult status =
        RollbackAction.statusWithoutLock(
            changes,
            reader,
            encodedKey,
            startTs,
            record,
            protect ? IfMissing.ROLL_BACK_PROTECTED : IfMissing.ROLL_BACK,
            false);
    if (status instanceof TxnStatusResult.Committed committed) {
      throw new TxnError.Committed(startTs, committed.commitTs(), KeyCodec.decode(encodedKey))
          .exception();
    }
  }
}
