package io.rutile.txn.mvcc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteRef;
import org.jspecify.annotations.Nullable;

/**
 * Reads the MVCC state that commands need for each key: its lock, its newest write records, and a
 * transaction's commit record. One write CF cursor serves all lookups, and a lookup of an older
 * record continues from the previous one.
 *
 * <p>Loading a lock also rejects a key outside the region, so it must precede reads of that key's
 * write records. Owned by one thread; closed before its snapshot.
 */
public final class MvccReader implements AutoCloseable {
  /** The number of keys to seek before trying to step from one to the next. */
  private static final int SEEKS_BEFORE_STEPPING = Threshold.of(32);

  /**
   * The number of consecutive failed step attempts after which the reader returns to seeks, for
   * twice as many keys as before.
   */
  private static final int MAX_STEP_FAILURES = Threshold.of(2);

  private final RegionSnapshot snapshot;
  private final ReadStatistics statistics;
  private final Versions versions;
  private final WriteRef write = new WriteRef();
  private @Nullable Cursor cursor;
  private byte @Nullable [] cursorKey;

  private int seekCount;
  private int nextStepAttempt;
  private int stepAttemptsLeft;

  public MvccReader(RegionSnapshot snapshot, ReadStatistics statistics) {
    this(snapshot, statistics, 1);
  }

  /**
   * @param keys the number of keys in the command; with many, the reader tries stepping from the
   *     start instead of seeking each key
   */
  public MvccReader(RegionSnapshot snapshot, ReadStatistics statistics, int keys) {
    this.nextStepAttempt = keys > SEEKS_BEFORE_STEPPING ? 1 : SEEKS_BEFORE_STEPPING;
    this.snapshot = snapshot;
    this.statistics = statistics;
    this.versions = new Versions(snapshot, statistics);
  }

  public @Nullable LockRecord loadLock(byte[] encodedKey) {
    byte[] record = snapshot.unreplicatedLocks().get(encodedKey);
    if (record == null) {
      record = snapshot.get(Cf.LOCK, encodedKey);
    }
    statistics.lock().get++;
    return record == null ? null : LockCodec.decode(record);
  }

  /** The newest record of any type at or below a timestamp, or null. */
  public @Nullable VersionedWrite newestWrite(byte[] encodedKey, long timestamp) {
    Cursor writes = seek(encodedKey, timestamp);
    if (!writes.valid()) {
      return null;
    }
    long commitTs = writes.commitTs();
    statistics.write().processedKeys++;
    return new VersionedWrite(commitTs, write.parse(writes.value()).toWrite());
  }

  /**
   * The newest Put or Delete at or below a timestamp. Null if there is none, or its GC fence hides
   * it at {@code fenceTs}.
   */
  public @Nullable VersionedWrite newestChange(byte[] encodedKey, long timestamp, long fenceTs) {
    Cursor writes = seek(encodedKey, timestamp);
    long commitTs = versions.findLatestPutOrDelete(writes, encodedKey);
    if (commitTs == 0 || !versions.write().isUsableAt(fenceTs)) {
      return null;
    }
    statistics.write().processedKeys++;
    return new VersionedWrite(commitTs, versions.write().toWrite());
  }

  /**
   * Returns the last-change hint for a record that will commit above {@code readTs}. The hint is
   * unknown if the key may have changed since {@code readTs}, because the record could commit below
   * that change.
   */
  public LastChange lastChange(byte[] encodedKey, long readTs) {
    Cursor writes = seek(encodedKey, TimeStamp.MAX);
    for (long distance = 1; writes.valid(); distance++) {
      long commitTs = writes.commitTs();
      if (write.parse(writes.value()).type().changesValue()) {
        return hintOrUnknown(new LastChange.Exist(commitTs, distance), commitTs, readTs);
      }
      switch (write.lastChange()) {
        case LastChange.Exist(long changeTs, long versionsBelow) -> {
          return hintOrUnknown(
              new LastChange.Exist(changeTs, distance + versionsBelow), changeTs, readTs);
        }
        case LastChange.NotExist none -> {
          return hintOrUnknown(
              none, commitTs, readTs); // TiKV also writes this hint after a Delete.
        }
        case LastChange.Unknown _ -> writes.next();
      }
    }
    return LastChange.NOT_EXIST;
  }

  private static LastChange hintOrUnknown(LastChange hint, long validFromTs, long readTs) {
    return Long.compareUnsigned(validFromTs, readTs) <= 0 ? hint : LastChange.UNKNOWN;
  }

  /** The value of a Put, from its record or the default CF. */
  public byte[] value(byte[] encodedKey, Write put) {
    byte[] shortValue = put.shortValue();
    return shortValue != null ? shortValue : versions.longValue(encodedKey, put.startTs());
  }

  /** The value that a lock of type PUT will commit. */
  public byte[] value(byte[] encodedKey, Lock put) {
    byte[] shortValue = put.shortValue();
    return shortValue != null ? shortValue : versions.longValue(encodedKey, put.startTs());
  }

  /** Finds the record of the transaction {@code startTs} on a key. */
  public CommitRecord commitRecord(byte[] encodedKey, long startTs) {
    Cursor writes = seek(encodedKey, TimeStamp.MAX);
    long newerChangeTs = 0;
    while (writes.valid()) {
      long commitTs = writes.commitTs();
      if (Long.compareUnsigned(commitTs, startTs) < 0) {
        break;
      }
      write.parse(writes.value());
      if (write.startTs() == startTs) {
        return new CommitRecord.Single(commitTs, write.toWrite());
      }
      if (commitTs == startTs) {
        return write.hasOverlappedRollback()
            ? new CommitRecord.OverlappedRollback()
            : new CommitRecord.None(new CommitRecord.Overlapped(write.toWrite(), newerChangeTs));
      }
      if (write.type().changesValue()) {
        newerChangeTs = commitTs;
      }
      writes.next();
    }
    return CommitRecord.None.WITHOUT_OVERLAP;
  }

  /** Whether the write CF has no record for any key in [first, last]. */
  public boolean isRangeUnwritten(byte[] firstEncoded, byte[] lastEncoded) {
    byte[] upper = Bytes.next(KeyCodec.appendTimestamp(lastEncoded, 0));
    try (EngineIterator iterator =
        snapshot.iterator(Cf.WRITE, firstEncoded, upper, ReadOptions.DEFAULT)) {
      statistics.write().seek++;
      return !iterator.seek(firstEncoded);
    }
  }

  private Cursor seek(byte[] encodedKey, long timestamp) {
    Cursor writes = cursor == null ? openCursor(snapshot.versionCursor()) : cursor;
    byte[] target = KeyCodec.appendTimestamp(encodedKey, timestamp);
    int cmp = cursorKey == null ? -1 : Bytes.compare(encodedKey, cursorKey);
    if (cmp > 0) {
      writes = advance(writes, target);
    } else if (cmp == 0) {
      writes.nearSeekVersion(target);
    } else {
      writes.seekVersion(target);
    }
    cursorKey = encodedKey;
    return writes;
  }

  /**
   * Advances to a later key. The keys of a large command are often adjacent, so a cursor over the
   * whole CF reaches the next key in a step or two. For scattered keys, seeks with Bloom filters
   * are cheaper.
   */
  private Cursor advance(Cursor from, byte[] target) {
    Cursor writes = from;
    if (stepAttemptsLeft == 0 && ++seekCount == nextStepAttempt) {
      writes = openCursor(snapshot.prefixCursor(Cf.WRITE));
      stepAttemptsLeft = MAX_STEP_FAILURES;
    } else if (stepAttemptsLeft > 0) {
      if (writes.stepTo(target, Cursor.SEEK_BOUND)) {
        stepAttemptsLeft = MAX_STEP_FAILURES;
        return writes;
      }
      if (--stepAttemptsLeft == 0) {
        nextStepAttempt = Math.max(SEEKS_BEFORE_STEPPING, 2 * nextStepAttempt);
        writes = openCursor(snapshot.versionCursor());
      }
    }
    writes.seekVersion(target);
    return writes;
  }

  private Cursor openCursor(PrefixCursor entries) {
    close();
    Cursor opened = new Cursor(entries, statistics.write());
    cursor = opened;
    return opened;
  }

  @Override
  public void close() {
    if (cursor != null) {
      cursor.close();
    }
  }
}
