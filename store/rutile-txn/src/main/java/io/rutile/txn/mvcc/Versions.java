package io.rutile.txn.mvcc;

import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.WriteRef;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest Put or Delete among the versions of one key, and loads its value. Shared by gets
 * and commands. Owned by one thread, like the cursor it moves.
 */
final class Versions {
  private final EngineReader reader;
  private final ReadStatistics statistics;
  private final WriteRef write = new WriteRef();

  Versions(EngineReader reader, ReadStatistics statistics) {
    this.reader = reader;
    this.statistics = statistics;
  }

  /** The record that the last successful {@link #findLatestPutOrDelete} found. */
  WriteRef write() {
    return write;
  }

  /**
   * Advances the cursor to the newest Put or Delete at or after its position. The cursor must be on
   * a version of {@code encodedKey}, or past its versions. Last-change hints are used to skip long
   * runs of Lock and Rollback records.
   *
   * @return the commit_ts of the record now in {@link #write()}, or 0 if there is none. The cursor
   *     is left on that record, past the key's versions, or on the record whose hint was followed
   */
  long findLatestPutOrDelete(Cursor cursor, byte[] encodedKey) {
    while (cursor.valid()) {
      write.parse(cursor.value());
      switch (write.type()) {
        case PUT, DELETE -> {
          return cursor.commitTs();
        }
        case LOCK, ROLLBACK -> {
          if (write.lastChangeTs() == 0 && write.lastChangeVersions() > 0) {
            return 0;
          }
          if (write.lastChangeVersions() >= Cursor.SEEK_BOUND) {
            return loadLastChange(encodedKey, write.lastChangeTs());
          }
          cursor.next();
        }
      }
    }
    return 0;
  }

  private long loadLastChange(byte[] encodedKey, long commitTs) {
    byte[] engineKey = KeyCodec.appendTimestamp(encodedKey, commitTs);
    byte[] record = reader.get(Cf.WRITE, engineKey);
    statistics.write().get++;
    if (record == null) {
      return 0;
    }
    statistics.write().flowBytes += engineKey.length + record.length;
    write.parse(record);
    return write.type().changesValue() ? commitTs : 0;
  }

  /** The value of {@link #write()}; null unless it is a Put that is visible at {@code readTs}. */
  byte @Nullable [] valueAt(byte[] encodedKey, long readTs) {
    if (write.type() != WriteType.PUT || !write.isUsableAt(readTs)) {
      return null;
    }
    byte[] value = write.shortValue();
    if (value == null) {
      value = longValue(encodedKey, write.startTs());
    } else {
      statistics.write().processedBytes += value.length;
    }
    statistics.write().processedKeys++;
    statistics.write().processedBytes += encodedKey.length;
    return value;
  }

  /** The value that a lock will commit, null for a deletion. */
  byte @Nullable [] valueOf(byte[] encodedKey, Lock lock) {
    if (lock.type() != LockType.PUT) {
      return null;
    }
    statistics.lock().processedKeys++;
    byte[] value = lock.shortValue();
    return value != null ? value : longValue(encodedKey, lock.startTs());
  }

  /**
   * Loads a value from the default CF.
   *
   * @throws io.rutile.txn.error.TxnException DefaultNotFound if it is missing
   */
  byte[] longValue(byte[] encodedKey, long startTs) {
    byte[] value = reader.get(Cf.DEFAULT, KeyCodec.appendTimestamp(encodedKey, startTs));
    statistics.data().get++;
    if (value == null) {
      throw new TxnError.DefaultNotFound(KeyCodec.decode(encodedKey), startTs).exception();
    }
    statistics.data().processedKeys++;
    statistics.data().processedBytes += value.length;
    statistics.data().flowBytes += value.length;
    return value;
  }

  /** The engine key of the newest version at or below {@code timestamp}, to seek to. */
  static byte[] seekKey(byte[] encodedKey, long timestamp) {
    return KeyCodec.appendTimestamp(encodedKey, timestamp);
  }

  /** The engine key before every version of {@code encodedKey}. */
  static byte[] newestKey(byte[] encodedKey) {
    return seekKey(encodedKey, TimeStamp.MAX);
  }
}
