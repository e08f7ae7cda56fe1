package io.rutile.txn.command.action;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.mvcc.VersionedWrite;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/**
 * The per-key steps of a flashback, which restores keys to a version in a transaction of its own.
 * The first key of the range stays locked throughout, and is committed last.
 */
public final class FlashbackAction {
  /** A batch's size limit, far below a Raft entry's. A larger value gets a batch of its own. */
  private static final int BATCH_BYTES = Threshold.of(256 << 10);

  private FlashbackAction() {}

  /** The first key at or after {@code from} and before {@code end} that was ever written. */
  public static byte @Nullable [] nextKey(RegionSnapshot snapshot, byte[] from, byte[] end) {
    try (EngineIterator writes = snapshot.iterator(Cf.WRITE, from, end, ReadOptions.DEFAULT)) {
      return writes.seek(from) ? KeyCodec.truncateTimestamp(writes.key()) : null;
    }
  }

  /**
   * Returns the first key that the flashback has locked, or null. GC may have removed all of that
   * key's write records since it was locked. A range that was prepared by several requests has one
   * locked key per request.
   */
  public static byte @Nullable [] lockedKey(
      RegionSnapshot snapshot, byte[] start, byte[] end, long startTs) {
    try (EngineIterator locks = snapshot.iterator(Cf.LOCK, start, end, ReadOptions.DEFAULT)) {
      for (boolean valid = locks.seekToFirst(); valid; valid = locks.next()) {
        if (Locks.ownedBy(LockCodec.decode(locks.value()), startTs) != null) {
          return locks.key();
        }
      }
    }
    return null;
  }

  /**
   * Returns the first key that has a write record above {@code version}, or null. Unlike {@link
   * #nextKey}, the result is the same on every replica, regardless of GC progress.
   */
  public static byte @Nullable [] firstChangedKey(
      RegionSnapshot snapshot, byte[] start, byte[] end, long version) {
    try (EngineIterator writes = snapshot.iterator(Cf.WRITE, start, end, ReadOptions.DEFAULT)) {
      for (boolean valid = writes.seekToFirst(); valid; valid = writes.next()) {
        byte[] key = writes.key();
        if (Long.compareUnsigned(KeyCodec.timestamp(key), version) > 0) {
          return KeyCodec.truncateTimestamp(key);
        }
      }
    }
    return null;
  }

  /** The seek key just past all versions of {@code encodedKey}. */
  public static byte[] keyAfterVersions(byte[] encodedKey) {
    return Bytes.next(KeyCodec.appendTimestamp(encodedKey, 0));
  }

  /** Prewrites the range's first key with the value that it had at {@code version}. */
  public static void lockFirst(
      TxnChanges changes, MvccReader reader, byte[] encodedKey, long startTs, long version) {
    VersionedWrite old = valueAt(reader, encodedKey, version);
    LockType type = old == null ? LockType.DELETE : LockType.PUT;
    Lock.Builder lock = Lock.builder(type, KeyCodec.decode(encodedKey), startTs).txnSize(1);
    if (old != null) {
      byte[] value = reader.value(encodedKey, old.write());
      if (value.length <= Lock.MAX_SHORT_VALUE_BYTES) {
        lock.shortValue(value);
      } else {
        changes.putValue(encodedKey, startTs, value);
      }
    }
    changes.putLock(encodedKey, lock.build());
  }

  /**
   * Restores a key that has changed since {@code version}, by writing its value at that version, or
   * a Delete if it had none.
   *
   * @return false, with nothing written, if the value does not fit in this batch
   */
  public static boolean rewrite(
      TxnChanges changes,
      MvccReader reader,
      byte[] encodedKey,
      long startTs,
      long commitTs,
      long version) {
    // A null result does not mean that the key never had a value, because TiKV's last-change hints
    // can hide a Delete.
    VersionedWrite current = reader.newestChange(encodedKey, TimeStamp.MAX, TimeStamp.MAX);
    if (current != null
        && (Long.compareUnsigned(current.commitTs(), version) <= 0
            || current.write().startTs() == startTs)) {
      return true;
    }
    VersionedWrite old = valueAt(reader, encodedKey, version);
    if (old == null) {
      if (current != null && current.write().type() != WriteType.DELETE) {
        changes.putWrite(encodedKey, commitTs, new Write(WriteType.DELETE, startTs, null));
      }
      return true;
    }
    byte[] shortValue = old.write().shortValue();
    if (shortValue == null) {
      byte[] value = reader.value(encodedKey, old.write());
      if (changes.sizeBytes() > 0 && changes.sizeBytes() + value.length > BATCH_BYTES) {
        return false;
      }
      changes.putValue(encodedKey, startTs, value);
    }
    changes.putWrite(encodedKey, commitTs, new Write(WriteType.PUT, startTs, shortValue));
    return true;
  }

  private static @Nullable VersionedWrite valueAt(
      MvccReader reader, byte[] encodedKey, long version) {
    VersionedWrite change = reader.newestChange(encodedKey, version, version);
    return change != null && change.write().type() == WriteType.PUT ? change : null;
  }
}
