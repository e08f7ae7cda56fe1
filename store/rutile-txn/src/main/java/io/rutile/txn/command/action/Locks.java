package io.rutile.txn.command.action;

import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import org.jspecify.annotations.Nullable;

/** Finds a transaction's lock in a lock CF record. */
public final class Locks {
  private Locks() {}

  /** Returns the transaction's lock, which may be a member of a shared lock, or null. */
  public static @Nullable Lock ownedBy(@Nullable LockRecord record, long startTs) {
    return switch (record) {
      case null -> null;
      case Lock lock -> lock.startTs() == startTs ? lock : null;
      case SharedLocks shared -> shared.member(startTs);
    };
  }
}
