package io.rutile.txn.command.action;

import io.rutile.base.codec.TimeStamp;
import io.rutile.region.OldValue;
import io.rutile.txn.command.action.PrewriteAction.LockStatus;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Writes the locks of one prewrite request for 2PC, async commit or 1PC, and falls back to 2PC if
 * the requested protocol cannot be used. Owned by the thread that processes the command.
 *
 * <p>For async commit and 1PC, reading max_ts and publishing the memory lock are one atomic step,
 * and min_commit_ts is set above max_ts. So the commit is above every earlier read, and every later
 * read sees the lock.
 */
public final class PrewriteLockWriter {
  /** How the transaction is to be committed. */
  public enum CommitKind {
    TWO_PHASES,
    /** Committed once all locks are written. */
    ASYNC,
    /** Committed by the prewrite itself. */
    ONE_PHASE
  }

  private record OnePhaseLock(byte[] encodedKey, Lock lock, @Nullable Lock replaced) {}

  private final PrewriteTxn txn;
  private final TxnChanges changes;
  private final ConcurrencyManager concurrency;
  private final List<OnePhaseLock> onePhaseLocks = new ArrayList<>();
  private CommitKind kind;

  public PrewriteLockWriter(
      PrewriteTxn txn, TxnChanges changes, ConcurrencyManager concurrency, CommitKind kind) {
    this.txn = txn;
    this.changes = changes;
    this.concurrency = concurrency;
    this.kind = kind;
  }

  /** The requested kind, or TWO_PHASES after a fallback. */
  public CommitKind kind() {
    return kind;
  }

  /** Whether a lock needs a min_commit_ts that is above all reads so far. */
  boolean needsMinCommitTs() {
    return kind != CommitKind.TWO_PHASES;
  }

  boolean isRecordingOldValues() {
    return changes.isRecordingOldValues();
  }

  void addOldValue(OldValue oldValue) {
    changes.addOldValue(oldValue);
  }

  /** Writes the lock and returns its min_commit_ts, or 0 for 2PC or if it exceeds max_commit_ts. */
  long write(
      PrewriteMutation mutation, LockType lockType, LockStatus status, LastChange lastChange) {
    Lock.Builder lock = newLock(mutation, lockType, status, lastChange);
    if (kind == CommitKind.ASYNC) {
      boolean isPrimary = Arrays.equals(mutation.rawKey(), txn.primary());
      lock.asyncCommit(isPrimary ? txn.secondaries() : List.of());
    }
    Lock published = needsMinCommitTs() ? publish(mutation, lock) : null;
    if (needsMinCommitTs() && published == null) {
      lock.noAsyncCommit().useOnePc(false);
      put(mutation, lock.build(), status);
      return 0;
    }
    if (published == null) {
      put(mutation, lock.build(), status);
      return 0;
    }
    if (kind == CommitKind.ONE_PHASE) {
      Lock replaced = status instanceof LockStatus.Pessimistic existing ? existing.lock() : null;
      onePhaseLocks.add(new OnePhaseLock(mutation.encodedKey(), published, replaced));
    } else {
      put(mutation, published, status);
    }
    return published.minCommitTs();
  }

  private Lock.Builder newLock(
      PrewriteMutation mutation, LockType lockType, LockStatus status, LastChange lastChange) {
    long ttl = txn.ttl();
    long minCommitTs = txn.minCommitTs();
    long forUpdateTs = txn.forUpdateTs();
    if (status instanceof LockStatus.Pessimistic(Lock existing, var _)) {
      ttl = unsignedMax(ttl, existing.ttl());
      minCommitTs = unsignedMax(minCommitTs, existing.minCommitTs());
      forUpdateTs = unsignedMax(forUpdateTs, existing.forUpdateTs());
    } else if (status instanceof LockStatus.Flushed(Lock existing)) {
      // Keep min_commit_ts, since the readers that pushed it have already read past this lock.
      minCommitTs = unsignedMax(minCommitTs, existing.minCommitTs());
    }
    Lock.Builder lock =
        Lock.builder(lockType, txn.primary(), txn.startTs())
            .ttl(ttl)
            .forUpdateTs(forUpdateTs)
            .txnSize(txn.txnSize())
            .minCommitTs(minCommitTs)
            .txnSource(txn.txnSource())
            .generation(txn.generation());
    if (lockType == LockType.LOCK) {
      lock.lastChange(lastChange);
    }
    if (lockType == LockType.PUT) {
      if (mutation.value().length <= Lock.MAX_SHORT_VALUE_BYTES) {
        lock.shortValue(mutation.value());
      } else {
        changes.putValue(mutation.encodedKey(), txn.startTs(), mutation.value());
        return lock;
      }
    }
    if (status instanceof LockStatus.Flushed(Lock old)
        && old.type() == LockType.PUT
        && old.shortValue() == null) {
      changes.deleteValue(mutation.encodedKey(), txn.startTs());
    }
    return lock;
  }

  /** Publishes the memory lock. Null if no commit_ts up to max_commit_ts is above all reads. */
  private @Nullable Lock publish(PrewriteMutation mutation, Lock.Builder lock) {
    lock.useOnePc(kind == CommitKind.ONE_PHASE);
    Lock requested = lock.build();
    ConcurrencyManager.Guard guard = concurrency.lockKey(mutation.encodedKey());
    LongFunction<@Nullable Lock> lockFactory =
        maxTs -> {
          long newest = unsignedMax(unsignedMax(maxTs, txn.startTs()), txn.forUpdateTs());
          long minCommitTs = unsignedMax(requested.minCommitTs(), newest + 1);
          boolean tooLarge =
              TimeStamp.isMax(newest)
                  || (txn.maxCommitTs() != 0
                      && Long.compareUnsigned(minCommitTs, txn.maxCommitTs()) > 0);
          return tooLarge ? null : requested.toBuilder().minCommitTs(minCommitTs).build();
        };
    Lock published = guard.publish(lockFactory);
    changes.addGuard(guard);
    return published;
  }

  private void put(PrewriteMutation mutation, Lock lock, LockStatus status) {
    if (status instanceof LockStatus.Pessimistic(var _, var container) && container != null) {
      changes.acquire(mutation.encodedKey(), container.with(lock));
    } else if (mutation.shared()) {
      throw new IllegalStateException(
          "a shared lock can only be prewritten over a pessimistic lock");
    } else {
      changes.acquire(mutation.encodedKey(), lock);
    }
  }

  /** Falls back to 2PC, turning the 1PC locks collected so far into ordinary locks. */
  public void fallBack() {
    kind = CommitKind.TWO_PHASES;
    changes.dropGuards();
    for (OnePhaseLock pending : onePhaseLocks) {
      changes.acquire(pending.encodedKey(), pending.lock().toBuilder().useOnePc(false).build());
    }
    onePhaseLocks.clear();
  }

  /** Commits the keys collected for 1PC. */
  public void commitOnePhase(long commitTs) {
    for (OnePhaseLock pending : onePhaseLocks) {
      WriteType type = pending.lock().type().writeType();
      if (type == null) {
        throw new IllegalStateException("a prewritten lock must have a write type");
      }
      Write write = CommitAction.toWrite(pending.lock(), type, commitTs);
      changes.putWrite(pending.encodedKey(), commitTs, write);
      Lock replaced = pending.replaced();
      if (replaced != null) {
        changes.unlock(pending.encodedKey(), replaced, replaced, commitTs);
      }
    }
    onePhaseLocks.clear();
  }

  void clear() {
    onePhaseLocks.clear();
  }

  static long unsignedMax(long a, long b) {
    return Long.compareUnsigned(a, b) >= 0 ? a : b;
  }
}
