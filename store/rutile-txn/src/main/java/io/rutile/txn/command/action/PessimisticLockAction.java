package io.rutile.txn.command.action;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.WriteConflict.Reason;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.mvcc.VersionedWrite;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.SharedLocks;
import io.rutile.txn.record.WriteType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Acquires the pessimistic lock on one key. The statement has read at for_update_ts, so a newer
 * version is a write conflict, and the client retries the statement. If the request allows locking
 * with conflict, the key is locked instead, with the newer version's commit_ts as for_update_ts,
 * and that version's value is returned.
 */
public final class PessimisticLockAction {
  /**
   * The parameters shared by all keys of a request.
   *
   * @param primary raw primary key
   * @param allowConflict whether to lock despite a newer version
   */
  public record Spec(
      long startTs,
      byte[] primary,
      long forUpdateTs,
      long ttl,
      long minCommitTs,
      boolean returnValues,
      boolean checkExistence,
      boolean onlyIfExists,
      boolean allowConflict) {}

  /**
   * One key.
   *
   * @param mustNotExist whether to fail if the key has a value
   * @param shared whether to take a shared lock
   */
  public record Key(byte[] rawKey, byte[] encodedKey, boolean mustNotExist, boolean shared) {}

  /** The result for one key. */
  public sealed interface Result {}

  /**
   * The key is locked, or was skipped by lock_only_if_exists.
   *
   * @param value the key's value; empty if only its existence was checked; null if it has no value
   *     or nothing was read
   * @param conflictTs the commit_ts of the newer version, if the key was locked with conflict;
   *     otherwise 0
   * @param changedRecord the new lock CF record, or null if it is unchanged
   * @param amendable whether the prewrite can amend the lock if it is lost; false if the key has or
   *     had a shared lock
   */
  public record Acquired(
      byte @Nullable [] value,
      long conflictTs,
      @Nullable LockRecord changedRecord,
      boolean amendable)
      implements Result {}

  /** Another transaction holds the key. */
  public record LockedByOther(LockRecord record) implements Result {}

  /**
   * The key has a shared lock, which must be marked shrink-only so that it accepts no new holders.
   *
   * @param shrinkOnlyLock the record to write
   */
  public record MarkShrinkOnly(SharedLocks shrinkOnlyLock) implements Result {}

  private final Spec spec;
  private final MvccReader reader;
  private final ConcurrencyManager concurrency;

  public PessimisticLockAction(Spec spec, MvccReader reader, ConcurrencyManager concurrency) {
    this.spec = spec;
    this.reader = reader;
    this.concurrency = concurrency;
  }

  public Result acquire(Key key) {
    if (spec.onlyIfExists() && !spec.returnValues()) {
      throw new TxnError.LockIfExistsFailed(spec.startTs(), key.rawKey()).exception();
    }
    if (key.mustNotExist() || spec.returnValues() || spec.checkExistence()) {
      // Prevents a later commit at or below for_update_ts from changing what is read here.
      concurrency.updateMaxTs(spec.forUpdateTs(), false);
    }
    LockRecord record = reader.loadLock(key.encodedKey());
    return switch (record) {
      case null -> acquireNew(key, null, false);
      case Lock lock when lock.startTs() != spec.startTs() -> new LockedByOther(lock);
      case Lock lock -> reacquire(key, lock, null);
      case SharedLocks shared -> acquireShared(key, shared);
    };
  }

  private Result acquireShared(Key key, SharedLocks shared) {
    Lock ownLock = shared.member(spec.startTs());
    if (key.shared()) {
      if (ownLock != null) {
        return reacquire(key, ownLock, shared);
      }
      return shared.shrinkOnly() ? new LockedByOther(shared) : acquireNew(key, shared, true);
    }
    if (ownLock != null && shared.members().size() == 1 && ownLock.isPessimistic()) {
      return acquireNew(key, null, true);
    }
    return shared.shrinkOnly()
        ? new LockedByOther(shared)
        : new MarkShrinkOnly(shared.withShrinkOnly());
  }

  /** Refreshes a lock that the transaction holds, with the same result as for a new lock. */
  private Result reacquire(Key key, Lock lock, @Nullable SharedLocks container) {
    if (!lock.isPessimistic()) {
      throw new TxnError.LockTypeNotMatch(spec.startTs(), key.rawKey(), false).exception();
    }
    boolean withConflict =
        spec.allowConflict() && Long.compareUnsigned(spec.forUpdateTs(), lock.forUpdateTs()) < 0;
    long readTs = withConflict ? lock.forUpdateTs() : spec.forUpdateTs();
    VersionedWrite put = null;
    boolean needsValue = spec.returnValues() || spec.checkExistence() || withConflict;
    if (needsValue || key.mustNotExist()) {
      VersionedWrite change = reader.newestChange(key.encodedKey(), readTs, TimeStamp.MAX);
      put = change != null && change.write().type() == WriteType.PUT ? change : null;
    }
    if (key.mustNotExist() && put != null) {
      throw Long.compareUnsigned(put.commitTs(), spec.forUpdateTs()) > 0
          ? conflict(key, put)
          : new TxnError.AlreadyExist(key.rawKey()).exception();
    }
    byte[] value = value(key, put, withConflict);
    long conflictTs = withConflict ? lock.forUpdateTs() : 0;
    if (Long.compareUnsigned(spec.forUpdateTs(), lock.forUpdateTs()) <= 0) {
      return new Acquired(value, conflictTs, null, true);
    }
    Lock refreshed = newLock(spec.forUpdateTs(), lock.lastChange(), lock.lockedWithConflict());
    // An exclusive lock stays exclusive, even if the request is for a shared one.
    LockRecord record = container == null ? refreshed : container.with(refreshed);
    return new Acquired(value, conflictTs, record, container == null);
  }

  /**
   * Acquires a new lock.
   *
   * @param container the shared lock to join; null for an exclusive lock or for the first holder of
   *     a shared lock
   * @param wasShared whether the key currently has a shared lock
   */
  private Result acquireNew(Key key, @Nullable SharedLocks container, boolean wasShared) {
    VersionedWrite newest = reader.newestWrite(key.encodedKey(), TimeStamp.MAX);
    VersionedWrite newer =
        newest != null && Long.compareUnsigned(newest.commitTs(), spec.forUpdateTs()) > 0
            ? newest
            : null;
    if (newer != null && !spec.allowConflict()) {
      throw conflict(key, newer);
    }
    checkRolledBack(key, newest);
    boolean needsValue =
        spec.returnValues() || spec.checkExistence() || key.mustNotExist() || newer != null;
    VersionedWrite put = needsValue ? Existence.findPut(reader, key.encodedKey(), newest) : null;
    if (key.mustNotExist() && put != null) {
      throw newer != null
          ? conflict(key, newer)
          : new TxnError.AlreadyExist(key.rawKey()).exception();
    }
    if (spec.onlyIfExists() && put == null && !key.shared()) {
      if (newer != null) {
        throw conflict(key, newer);
      }
      return new Acquired(null, 0, null, true);
    }
    long conflictTs = newer != null ? newer.commitTs() : 0;
    long forUpdateTs = newer != null ? conflictTs : spec.forUpdateTs();
    Lock lock = newLock(forUpdateTs, LastChanges.after(newest), newer != null);
    byte[] value = value(key, put, newer != null);
    LockRecord record = container == null ? newRecord(key, lock) : container.with(lock);
    return new Acquired(value, conflictTs, record, !wasShared && !key.shared());
  }

  /** Fails if the transaction was rolled back on the key, since it must not lock the key again. */
  private void checkRolledBack(Key key, @Nullable VersionedWrite newest) {
    VersionedWrite writeAtStartTs = newest;
    if (newest != null && Long.compareUnsigned(newest.commitTs(), spec.startTs()) > 0) {
      writeAtStartTs = reader.newestWrite(key.encodedKey(), spec.startTs());
    }
    if (writeAtStartTs != null
        && writeAtStartTs.commitTs() == spec.startTs()
        && (writeAtStartTs.write().type() == WriteType.ROLLBACK
            || writeAtStartTs.write().hasOverlappedRollback())) {
      throw new TxnError.PessimisticLockRolledBack(spec.startTs(), key.rawKey()).exception();
    }
  }

  private byte @Nullable [] value(Key key, @Nullable VersionedWrite put, boolean forceLoad) {
    if (put == null || !(forceLoad || spec.returnValues() || spec.checkExistence())) {
      return null;
    }
    return forceLoad || spec.returnValues()
        ? reader.value(key.encodedKey(), put.write())
        : Bytes.EMPTY;
  }

  private Lock newLock(long forUpdateTs, LastChange lastChange, boolean withConflict) {
    return Lock.builder(LockType.PESSIMISTIC, spec.primary(), spec.startTs())
        .ttl(spec.ttl())
        .forUpdateTs(forUpdateTs)
        .minCommitTs(spec.minCommitTs())
        .lastChange(lastChange)
        .lockedWithConflict(withConflict)
        .build();
  }

  private static LockRecord newRecord(Key key, Lock lock) {
    return key.shared() ? new SharedLocks(false, List.of(lock)) : lock;
  }

  private TxnException conflict(Key key, VersionedWrite newest) {
    return new TxnError.Conflict(
            spec.startTs(),
            newest.write().startTs(),
            newest.commitTs(),
            key.rawKey(),
            spec.primary(),
            Reason.PessimisticRetry)
        .exception();
  }

  /** The error for a key that another transaction holds. */
  public static TxnException lockedError(Key key, LockRecord record) {
    return new TxnError.KeyIsLocked(LockInfos.of(key.rawKey(), record)).exception();
  }
}
