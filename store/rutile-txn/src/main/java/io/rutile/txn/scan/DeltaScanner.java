package io.rutile.txn.scan;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.WriteRef;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Streams the MVCC changes of a key range since a timestamp, for CDC, log backup and backup.
 * Rollback records, lock-only records and pessimistic locks are skipped.
 *
 * <p>Memory use does not depend on the data: the scanner reads a bounded number of write records
 * ahead, however many versions a key has, and copies a long value only when {@link #value} is
 * called. {@link #valueLength} lets the caller reserve memory first. The caller may pause after any
 * change, even between two versions of a key, and continue on another thread. Before a long pause
 * it should call {@link #releaseCursors}.
 *
 * <p>Reads bypass the block cache, and skip SST files without new versions. Owned by one thread at
 * a time; close it before its snapshot.
 */
public final class DeltaScanner implements AutoCloseable {
  private static final ReadOptions NO_CACHE = ReadOptions.DEFAULT.withFillCache(false);
  private static final int READ_AHEAD_KEYS = Threshold.of(256);
  private static final int READ_AHEAD_BYTES = Threshold.of(64 << 10);

  /**
   * A key with more new records than this is read backwards (oldest first), this many at a time.
   */
  private static final int READ_AHEAD_VERSIONS = Threshold.of(128);

  private static final int STEPS_BEFORE_SEEK = Threshold.of(8);

  private final EngineReader snapshot;
  private final byte[] lower;
  private final byte[] upper;
  private final long afterTs;
  private final long upToTs;
  private final boolean latestOnly;
  private final ValueCursor values;
  private final WriteRef parsed = new WriteRef();
  private final Deque<Change.Commit> readAhead = new ArrayDeque<>();
  private @Nullable InPlaceCursor records;
  private @Nullable EngineIterator locks;
  private boolean started;
  private int readAheadBytes;

  /** The key at which the scan of locks resumes, if {@link #locks} was closed before its end. */
  private byte @Nullable [] nextLockKey;

  /** The versioned key that {@link #records} is on, or was on when closed; null at the end. */
  private byte @Nullable [] position;

  /** The key whose versions are being read backwards, if any. */
  private byte @Nullable [] backwardScanKey;

  private DeltaScanner(
      EngineReader snapshot,
      byte[] lower,
      byte[] upper,
      long afterTs,
      long upToTs,
      boolean latestOnly) {
    this.snapshot = snapshot;
    this.lower = lower;
    this.upper = upper;
    this.afterTs = afterTs;
    this.upToTs = upToTs;
    this.latestOnly = latestOnly;
    this.values = new ValueCursor(snapshot, lower, upper, NO_CACHE);
    this.records = openRecords();
  }

  private InPlaceCursor openRecords() {
    return snapshot.inPlaceCursor(Cf.WRITE, lower, upper, NO_CACHE.withAfterTs(afterTs));
  }

  /**
   * Every prewrite in the range, whatever its start ts, followed by every version committed after
   * {@code afterTs}: in key order, and within a key oldest first.
   *
   * @param lower encoded key, inclusive
   * @param upper encoded key, exclusive; empty for no bound
   */
  public static DeltaScanner allChanges(
      EngineReader snapshot, byte[] lower, byte[] upper, long afterTs) {
    DeltaScanner scanner = new DeltaScanner(snapshot, lower, upper, afterTs, TimeStamp.MAX, false);
    try {
      scanner.locks = snapshot.iterator(Cf.LOCK, lower, upper, NO_CACHE);
      scanner.locks.seekToFirst();
    } catch (RuntimeException e) {
      scanner.close();
      throw e;
    }
    return scanner;
  }

  /**
   * For each key the version that is visible at {@code upToTs}, if it was committed after {@code
   * afterTs}. Returns only {@link Change.Commit}; the caller checks for locks.
   */
  public static DeltaScanner latestVersions(
      EngineReader snapshot, byte[] lower, byte[] upper, long afterTs, long upToTs) {
    return new DeltaScanner(snapshot, lower, upper, afterTs, upToTs, true);
  }

  /** The next change, or null at the end. */
  public @Nullable Change next() {
    Change.Prewrite prewrite = nextPrewrite();
    if (prewrite != null) {
      return prewrite;
    }
    while (readAhead.isEmpty() && (!started || position != null)) {
      fill();
    }
    return readAhead.poll();
  }

  /**
   * The length of a change's value, without copying it; 0 for a delete.
   *
   * @throws CorruptionException if a long value is missing
   */
  public int valueLength(Change change) {
    if (!change.hasLongValue()) {
      return value(change).length;
    }
    int length = values.length(KeyCodec.appendTimestamp(change.key(), change.startTs()));
    if (length == ValueCursor.MISSING) {
      throw missingValue(change);
    }
    return length;
  }

  /**
   * The value of a change; empty for a delete.
   *
   * @throws CorruptionException if a long value is missing
   */
  public byte[] value(Change change) {
    if (!change.isPut()) {
      return Bytes.EMPTY;
    }
    byte[] value = change.shortValue();
    if (value == null) {
      value = values.read(KeyCodec.appendTimestamp(change.key(), change.startTs()));
    }
    if (value == null) {
      throw missingValue(change);
    }
    return value;
  }

  /**
   * Closes the engine cursors, which pin memtables and SST files. The scanner stays usable: it
   * opens new cursors and resumes where it stopped.
   *
   * <p>Neither the snapshot nor an open cursor preserves the versions that GC drops in a
   * compaction. Every user of a scanner must therefore hold the GC safe point back, or check it
   * after the scan.
   */
  public void releaseCursors() {
    if (locks != null) {
      nextLockKey = locks.valid() ? locks.key() : null;
    }
    close();
  }

  private static CorruptionException missingValue(Change change) {
    return new CorruptionException(
        ErrorCodes.STORAGE_DEFAULT_NOT_FOUND,
        "default not found: key "
            + Bytes.hex(change.key())
            + ", start_ts "
            + Long.toUnsignedString(change.startTs()));
  }

  private Change.@Nullable Prewrite nextPrewrite() {
    if (nextLockKey != null) {
      locks = snapshot.iterator(Cf.LOCK, lower, upper, NO_CACHE);
      locks.seek(nextLockKey);
      nextLockKey = null;
    }
    while (locks != null && locks.valid()) {
      Change.Prewrite found =
          LockCodec.decode(locks.value()) instanceof Lock lock
                  && (lock.type() == LockType.PUT || lock.type() == LockType.DELETE)
              ? new Change.Prewrite(locks.key(), lock)
              : null;
      locks.next();
      if (found != null) {
        return found;
      }
    }
    closeLocks();
    return null;
  }

  private void fill() {
    readAheadBytes = 0;
    boolean reopened = records == null;
    if (reopened) {
      records = openRecords();
    }
    records().hold();
    try {
      if (!started) {
        started = true;
        onMoved(records().seekToFirst());
      } else if (reopened) {
        resumeAt(Objects.requireNonNull(position));
      }
      for (int keys = 0;
          position != null && keys < READ_AHEAD_KEYS && readAheadBytes < READ_AHEAD_BYTES;
          keys++) {
        if (backwardScanKey != null) {
          readBackwards(backwardScanKey);
        } else if (latestOnly) {
          readLatest(KeyCodec.truncateTimestamp(position));
        } else {
          readForwards(KeyCodec.truncateTimestamp(position));
        }
      }
    } finally {
      records().release();
    }
  }

  /**
   * Repositions a reopened cursor. GC may have dropped the record, so this seeks in the direction
   * of the scan.
   */
  private void resumeAt(byte[] versionedKey) {
    byte[] key = backwardScanKey;
    if (key == null) {
      onMoved(records().seek(versionedKey));
      return;
    }
    onMoved(records().seekForPrev(versionedKey));
    skipIfExhausted(key);
  }

  private void readLatest(byte[] key) {
    for (int steps = 1; Long.compareUnsigned(currentTimestamp(key), upToTs) > 0; steps++) {
      onMoved(
          steps == STEPS_BEFORE_SEEK
              ? records().seek(KeyCodec.appendTimestamp(key, upToTs))
              : records().next());
    }
    for (; isNew(key); onMoved(records().next())) {
      Change.Commit commit = readCommit(key);
      if (commit != null) {
        if (parsed.isUsableAt(upToTs)) {
          add(commit);
        }
        break;
      }
    }
    skipVersions(key);
  }

  /**
   * Reads the new versions of a key. They are stored newest first, so a short history is collected
   * and reversed.
   */
  private void readForwards(byte[] key) {
    List<Change.Commit> newestFirst = new ArrayList<>();
    for (int recordsRead = 0; isNew(key); recordsRead++, onMoved(records().next())) {
      if (recordsRead == READ_AHEAD_VERSIONS) {
        backwardScanKey = key;
        onMoved(records().seekForPrev(KeyCodec.appendTimestamp(key, afterTs + 1)));
        return;
      }
      Change.Commit commit = readCommit(key);
      if (commit != null) {
        newestFirst.add(commit);
      }
    }
    newestFirst.reversed().forEach(this::add);
    skipVersions(key);
  }

  private void readBackwards(byte[] key) {
    for (int recordsRead = 0;
        recordsRead < READ_AHEAD_VERSIONS && isNew(key);
        recordsRead++, onMoved(records().prev())) {
      Change.Commit commit = readCommit(key);
      if (commit != null) {
        add(commit);
      }
    }
    skipIfExhausted(key);
  }

  private void skipIfExhausted(byte[] key) {
    if (!isNew(key)) {
      backwardScanKey = null;
      seekPast(key);
    }
  }

  /** The record under the cursor, or null if it changes no value. */
  private Change.@Nullable Commit readCommit(byte[] key) {
    byte[] record = records().value();
    return parsed.parse(record).type().changesValue()
        ? new Change.Commit(key, currentTimestamp(key), parsed.toWrite(), record)
        : null;
  }

  private void add(Change.Commit commit) {
    readAhead.add(commit);
    readAheadBytes += commit.key().length + commit.record().length;
  }

  private void skipVersions(byte[] key) {
    for (int steps = 1; isOn(key); steps++) {
      if (steps == STEPS_BEFORE_SEEK) {
        seekPast(key);
      } else {
        onMoved(records().next());
      }
    }
  }

  private void seekPast(byte[] key) {
    onMoved(records().seek(Bytes.next(KeyCodec.appendTimestamp(key, 0))));
  }

  private InPlaceCursor records() {
    return Objects.requireNonNull(records);
  }

  private void onMoved(boolean valid) {
    position = valid ? records().key() : null;
  }

  private boolean isOn(byte[] key) {
    return position != null && KeyCodec.isVersionOf(position, key);
  }

  private boolean isNew(byte[] key) {
    return Long.compareUnsigned(currentTimestamp(key), afterTs) > 0;
  }

  /** The timestamp of the version under the cursor; 0 once the cursor has left the key. */
  private long currentTimestamp(byte[] key) {
    return position != null && isOn(key) ? KeyCodec.timestamp(position) : 0;
  }

  private void closeLocks() {
    if (locks != null) {
      locks.close();
      locks = null;
    }
  }

  @Override
  public void close() {
    try (InPlaceCursor _ = records;
        values) {
      records = null;
      closeLocks();
    }
  }
}
