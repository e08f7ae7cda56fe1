package io.rutile.txn.mvcc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.kvrpcpb.IsolationLevel;
import io.rutile.proto.kvrpcpb.WriteConflict;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.SharedLocks;

/** Checks whether a lock blocks a read. The same rules apply to memory locks. */
public final class LockCheck {
  /** How a read handles a lock that does not block it. */
  public enum Verdict {
    IGNORE,
    /** Read the value from the lock, whose transaction is known to be committed. */
    READ_THROUGH
  }

  private LockCheck() {}

  /**
   * Checks one lock CF record.
   *
   * @throws TxnException KeyIsLocked, or a write conflict under RCCheckTS
   */
  public static Verdict check(byte[] encodedKey, LockRecord record, ReadSpec spec) {
    return switch (record) {
      case SharedLocks _ -> Verdict.IGNORE;
      case Lock lock -> check(encodedKey, lock, spec);
    };
  }

  /** Checks a single transaction's lock; see {@link #check(byte[], LockRecord, ReadSpec)}. */
  public static Verdict check(byte[] encodedKey, Lock lock, ReadSpec spec) {
    return switch (spec.isolation()) {
      case RC, UNRECOGNIZED -> Verdict.IGNORE;
      case SI -> checkSnapshot(encodedKey, lock, spec);
      case RCCheckTS -> checkTimestamps(encodedKey, lock, spec);
    };
  }

  private static Verdict checkSnapshot(byte[] encodedKey, Lock lock, ReadSpec spec) {
    long readTs = spec.readTs();
    if (Long.compareUnsigned(lock.startTs(), readTs) > 0
        || lock.type() == LockType.LOCK
        || lock.type() == LockType.PESSIMISTIC
        || Long.compareUnsigned(lock.minCommitTs(), readTs) > 0
        || spec.resolvedLocks().contains(lock.startTs())) {
      return Verdict.IGNORE;
    }
    byte[] rawKey = KeyCodec.decode(encodedKey);
    if (TimeStamp.isMax(readTs)
        && !spec.replicaRead()
        && !lock.useAsyncCommit()
        && !lock.useOnePc()
        && lock.isPrimary(rawKey)) {
      return Verdict.IGNORE;
    }
    if (spec.committedLocks().contains(lock.startTs()) && !spec.needCommitTs()) {
      return Verdict.READ_THROUGH;
    }
    throw new TxnError.KeyIsLocked(LockInfos.of(rawKey, lock)).exception();
  }

  private static Verdict checkTimestamps(byte[] encodedKey, Lock lock, ReadSpec spec) {
    if ((lock.type() != LockType.PUT && lock.type() != LockType.DELETE)
        || spec.resolvedLocks().contains(lock.startTs())) {
      return Verdict.IGNORE;
    }
    throw rcCheckTsConflict(encodedKey, spec, lock.startTs(), 0, lock.primary());
  }

  /** The error for an RCCheckTS read that found a newer version. */
  public static TxnException newerVersion(
      byte[] encodedKey, ReadSpec spec, long startTs, long commitTs) {
    return rcCheckTsConflict(encodedKey, spec, startTs, commitTs, Bytes.EMPTY);
  }

  private static TxnException rcCheckTsConflict(
      byte[] encodedKey, ReadSpec spec, long startTs, long commitTs, byte[] primary) {
    return new TxnError.Conflict(
            spec.readTs(),
            startTs,
            commitTs,
            KeyCodec.decode(encodedKey),
            primary,
            WriteConflict.Reason.RcCheckTs)
        .exception();
  }

  /** Whether reads at this isolation level check memory locks. */
  public static boolean appliesToMemoryLocks(IsolationLevel isolation) {
    return isolation == IsolationLevel.SI || isolation == IsolationLevel.RCCheckTS;
  }
}
