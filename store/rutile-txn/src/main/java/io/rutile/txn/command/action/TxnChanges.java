package io.rutile.txn.command.action;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.engine.api.Cf;
import io.rutile.region.Modify;
import io.rutile.region.OldValue;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import io.rutile.txn.record.Write;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Accumulates a command's changes to MVCC records. Nothing takes effect until the command finishes,
 * and a failed command discards them. Owned by one thread.
 */
public final class TxnChanges {
  private final List<Modify> modifies = new ArrayList<>();
  private final List<ReleasedLock> released = new ArrayList<>();
  private final List<AcquiredLock> acquired = new ArrayList<>();
  private final List<ConcurrencyManager.Guard> guards = new ArrayList<>();
  private final boolean recordOldValues;
  private final MemoryAccount memory;
  private final List<OldValue> oldValues = new ArrayList<>();
  private long sizeBytes;

  /** The Put with which {@link #unlock} last wrote the remaining members of a shared lock. */
  private Modify.@Nullable Put lastSharedLockPut;

  public TxnChanges() {
    this(false, MemoryAccount.UNLIMITED);
  }

  /**
   * @param memory the account for new locks, each of which repeats the primary key
   */
  public TxnChanges(boolean recordOldValues, MemoryAccount memory) {
    this.memory = memory;
    this.recordOldValues = recordOldValues;
  }

  public void putLock(byte[] encodedKey, LockRecord lock) {
    byte[] record = lock.encode();
    memory.reserve(2L * record.length); // Doubled to cover the copy in the Raft entry.
    put(Cf.LOCK, encodedKey, record);
  }

  /** Writes a newly acquired lock, and records it for the key's waiters. */
  public void acquire(byte[] encodedKey, LockRecord lock) {
    putLock(encodedKey, lock);
    acquired.add(new AcquiredLock(encodedKey, lock));
  }

  public void deleteLock(byte[] encodedKey) {
    delete(Cf.LOCK, encodedKey);
  }

  public void putWrite(byte[] encodedKey, long timestamp, Write write) {
    put(Cf.WRITE, KeyCodec.appendTimestamp(encodedKey, timestamp), write.encode());
  }

  public void deleteWrite(byte[] encodedKey, long timestamp) {
    delete(Cf.WRITE, KeyCodec.appendTimestamp(encodedKey, timestamp));
  }

  public void putValue(byte[] encodedKey, long startTs, byte[] value) {
    put(Cf.DEFAULT, KeyCodec.appendTimestamp(encodedKey, startTs), value);
  }

  public void deleteValue(byte[] encodedKey, long startTs) {
    delete(Cf.DEFAULT, KeyCodec.appendTimestamp(encodedKey, startTs));
  }

  /**
   * Releases a transaction's lock on a key. Other members of a shared lock stay.
   *
   * @param record the key's lock CF record
   * @param ownLock the transaction's lock: the record itself or a member of it
   * @param commitTs 0 unless this commits the transaction
   */
  public void unlock(byte[] encodedKey, LockRecord record, Lock ownLock, long commitTs) {
    if (record instanceof SharedLocks shared) {
      // Replace the previous write of this key. Otherwise, releasing many members of one shared
      // lock would write a quadratic amount of data.
      if (lastSharedLockPut != null && Arrays.equals(lastSharedLockPut.key(), encodedKey)) {
        modifies.remove(modifies.lastIndexOf(lastSharedLockPut));
        sizeBytes -= encodedKey.length + lastSharedLockPut.value().length;
      }
      lastSharedLockPut = null;
      SharedLocks remaining = shared.without(ownLock.startTs());
      if (remaining.isEmpty()) {
        deleteLock(encodedKey);
      } else {
        putLock(encodedKey, remaining);
        lastSharedLockPut = (Modify.Put) modifies.getLast();
      }
    } else {
      deleteLock(encodedKey);
    }
    release(encodedKey, ownLock, commitTs);
  }

  /** Records a released lock without changing the lock CF. */
  void release(byte[] encodedKey, Lock ownLock, long commitTs) {
    released.add(new ReleasedLock(encodedKey, ownLock.startTs(), commitTs));
  }

  boolean isRecordingOldValues() {
    return recordOldValues;
  }

  void addOldValue(OldValue oldValue) {
    oldValues.add(oldValue);
  }

  void addGuard(ConcurrencyManager.Guard guard) {
    guards.add(guard);
  }

  /** Releases the memory locks. */
  public void dropGuards() {
    guards.forEach(ConcurrencyManager.Guard::close);
    guards.clear();
  }

  /** Discards all changes, and releases the memory locks. */
  void clear() {
    modifies.clear();
    lastSharedLockPut = null;
    released.clear();
    acquired.clear();
    oldValues.clear();
    sizeBytes = 0;
    dropGuards();
  }

  private void put(Cf cf, byte[] key, byte[] value) {
    modifies.add(new Modify.Put(cf, key, value));
    sizeBytes += key.length + value.length;
  }

  private void delete(Cf cf, byte[] key) {
    modifies.add(new Modify.Delete(cf, key));
    sizeBytes += key.length;
  }

  public List<Modify> modifies() {
    return modifies;
  }

  public List<ReleasedLock> released() {
    return released;
  }

  public List<AcquiredLock> acquired() {
    return acquired;
  }

  public List<ConcurrencyManager.Guard> guards() {
    return guards;
  }

  /** The old values of the prewritten keys, in mutation order. */
  public List<OldValue> oldValues() {
    return oldValues;
  }

  /** Bytes of keys and values in {@link #modifies()}. */
  public long sizeBytes() {
    return sizeBytes;
  }
}
