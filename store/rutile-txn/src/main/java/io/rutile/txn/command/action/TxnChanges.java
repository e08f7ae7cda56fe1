package io.rutile.txn.command.action;

import io.rutile.base.codec.KeyCodec;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.engine.api.Cf;
import io.rutile.region.Modify;
import io.rutile.region.ValueBefore;
import io.rutile.txn.concurrency.ConcurrencyView;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import io.rutile.txn.record.Write;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The changes that a command has decided on so far, in record terms. Nothing takes effect until the
 * command is done; a command that is refused drops them. Owned by one thread.
 */
public final class TxnChanges {
  private final List<Modify> modifies = new ArrayList<>();
  private final List<ReleasedLock> released = new ArrayList<>();
  private final List<AcquiredLock> acquired = new ArrayList<>();
  private final List<ConcurrencyView.Guard> guards = new ArrayList<>();
  private final boolean noteBefore;
  private final MemoryAccount memory;
  private final List<ValueBefore> before = new ArrayList<>();
  private long sizeBytes;

  /** What {@link #unlock} last left of a shared lock. */
  private Modify.@Nullable Put sharedRest;

  public TxnChanges() {
    this(false, MemoryAccount.UNLIMITED);
  }

  /**
   * @param noteBefore whether somebody wants to know what keys had before
   * @param memory for new locks, each of which repeats the primary key
   */
  public TxnChanges(boolean noteBefore, MemoryAccount memory) {
    this.memory = memory;
    this.noteBefore = noteBefore;
  }

  public void putLock(byte[] encodedKey, LockRecord lock) {
    byte[] record = lock.encode();
    memory.reserve(2L * record.length); // and its copy in the Raft entry
    put(Cf.LOCK, encodedKey, record);
  }

  /** Puts a lock that a transaction acquires, of which those hear who wait for the key. */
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
   * Ends a transaction's lock on a key. Of a container only the transaction's part goes.
   *
   * @param record what stands in the lock family
   * @param own the transaction's lock: the record itself or a member of it
   * @param commitTs 0 when the transaction is not committed by this
   */
  public void unlock(byte[] encodedKey, LockRecord record, Lock own, long commitTs) {
    if (record instanceof SharedLocks shared) {
      // Ending many sharers of a key would otherwise write the square of their number.
      if (sharedRest != null && Arrays.equals(sharedRest.key(), encodedKey)) {
        modifies.remove(modifies.lastIndexOf(sharedRest));
        sizeBytes -= encodedKey.length + sharedRest.value().length;
      }
      sharedRest = null;
      SharedLocks rest = shared.without(own.startTs());
      if (rest.isEmpty()) {
        deleteLock(encodedKey);
      } else {
        putLock(encodedKey, rest);
        sharedRest = (Modify.Put) modifies.getLast();
      }
    } else {
      deleteLock(encodedKey);
    }
    release(encodedKey, own, commitTs);
  }

  /** Notes the end of a lock that needs no change of the lock family. */
  void release(byte[] encodedKey, Lock own, long commitTs) {
    released.add(new ReleasedLock(encodedKey, own.startTs(), commitTs, own.isPessimistic()));
  }

  boolean notesBefore() {
    return noteBefore;
  }

  /** Notes what a key had that a prewrite begins to change. */
  void addBefore(ValueBefore known) {
    before.add(known);
  }

  void addGuard(ConcurrencyView.Guard guard) {
    guards.add(guard);
  }

  /** Takes the locks that were published in memory away again. */
  public void dropGuards() {
    guards.forEach(ConcurrencyView.Guard::close);
    guards.clear();
  }

  /** Forgets everything. */
  void clear() {
    modifies.clear();
    sharedRest = null;
    released.clear();
    acquired.clear();
    before.clear();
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

  public List<ConcurrencyView.Guard> guards() {
    return guards;
  }

  /** What the keys had that are prewritten, in the order of their mutations. */
  public List<ValueBefore> before() {
    return before;
  }

  /** Bytes of keys and values in {@link #modifies()}. */
  public long sizeBytes() {
    return sizeBytes;
  }
}
