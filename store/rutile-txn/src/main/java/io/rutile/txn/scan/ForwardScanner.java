package io.rutile.txn.scan;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.OffHeap;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.LookAheadBatch;
import io.rutile.txn.mvcc.LockCheck;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.mvcc.RowSink;
import io.rutile.txn.mvcc.RowsInPlace;

/**
 * A forward MVCC scan. It merges the lock and write CFs by key, though there are rarely any locks.
 * The write cursor stays on the current row's version until the next row is requested.
 */
final class ForwardScanner extends MvccScanner {
  /** Whether the write cursor is on a key that has already been handled. */
  private boolean keyHandled;

  private boolean started;

  private final RowsInPlace rowsAhead = new RowsInPlace();
  private final byte[] lower;
  private final DeadRun deadRun;

  ForwardScanner(EngineReader reader, ReadSpec spec, ScanRange range, ReadStatistics statistics) {
    super(reader, spec, range, statistics);
    this.lower = range.lower();
    this.deadRun = new DeadRun(reader.deadRanges(), spec.readTs());
  }

  @Override
  boolean isReverse() {
    return false;
  }

  @Override
  public boolean next() {
    if (!started) {
      started = true;
      writeStatistics.countSeek();
      byte[] skipTo = deadRun.begin(lower);
      onMoved(skipTo == null ? writes.seekToFirst() : writes.seek(skipTo));
    }
    while (true) {
      if (keyHandled) {
        skipToNextKey();
      }
      if (!locks.isEmpty() && isLockNext()) {
        if (readLockedKey()) {
          return true;
        }
      } else if (!valid) {
        deadRun.end();
        return false;
      } else if (readVersions()) {
        return true;
      }
    }
  }

  /**
   * Reads rows in bulk, up to the next lock, as long as the newest version of each is a visible
   * {@link PlainPut}. The write cursor moves to the last of these rows, whose key then counts as
   * handled.
   */
  @Override
  void addInBulk(RowBuffer buffered, RowSink sink, int rows) {
    int maxRows = rows - sink.size() - buffered.size();
    // A long value is most likely followed by another, which would end the bulk read at once.
    if (!keyHandled || !(keyOnly || plainPut.isShort()) || maxRows <= 0 || sink.isFull()) {
      return;
    }
    LookAheadBatch entries = writes.lookAhead(maxRows);
    if (entries == null) {
      return;
    }
    buffered.flush(sink);
    rowsAhead.clear(entries.size());
    int consumed = collectRows(entries, rowsAhead);
    if (consumed > 0) {
      writes.skip(consumed);
      updateStatistics(entries, consumed);
      writeStatistics.countProcessed(rowsAhead.size(), rowsAhead.bytes());
      sink.add(rowsAhead);
      onEntriesRead(consumed);
    }
  }

  /** Finds the rows among the entries, and returns the number of entries consumed. */
  private int collectRows(LookAheadBatch entries, RowsInPlace found) {
    long[] keys = entries.keys();
    int[] keyLengths = entries.keyLengths();
    int[] sharedPrefixLengths = entries.sharedPrefixLengths();
    long[] values = entries.values();
    int[] valueLengths = entries.valueLengths();
    int count = entries.size();
    long readTs = spec.readTs();
    boolean lockAhead = !locks.isEmpty();
    for (int i = 0; i < count; i++) {
      int keyLength = keyLengths[i] - KeyCodec.TIMESTAMP_LENGTH;
      if (keyLength <= 0) {
        return i;
      }
      // No encoded key is a prefix of another, so this is an older version of the previous key.
      if (sharedPrefixLengths[i] >= keyLength) {
        continue;
      }
      long timestamp = ~OffHeap.getBigEndianLong(keys[i] + keyLength);
      if (Long.compareUnsigned(timestamp, readTs) > 0
          || (lockAhead && locks.compareTo(keys[i], keyLength) <= 0)) {
        return i;
      }
      if (valueLengths[i] > 0 && OffHeap.getByte(values[i]) == 'D') {
        continue;
      }
      if (!plainPut.read(values[i], valueLengths[i]) || !(keyOnly || plainPut.isShort())) {
        return i;
      }
      if (keyOnly) {
        found.add(keys[i], keyLength, 0, 0, timestamp);
      } else {
        found.add(keys[i], keyLength, plainPut.valueAddress(), plainPut.valueLength(), timestamp);
      }
    }
    return count;
  }

  /** Updates the statistics as if the cursor had stepped to each entry. */
  private void updateStatistics(LookAheadBatch entries, int consumed) {
    int[] keyLengths = entries.keyLengths();
    int[] valueLengths = entries.valueLengths();
    long bytes = 0;
    for (int i = 0; i < consumed; i++) {
      bytes += keyLengths[i] + valueLengths[i];
    }
    writeStatistics.countNext(consumed);
    writeStatistics.countFlow(bytes);
  }

  private boolean isLockNext() {
    return !valid || locks.compareTo(writes.keyAddress(), cursorKeyLength()) <= 0;
  }

  private boolean readLockedKey() {
    deadRun.end();
    byte[] key = locks.key();
    byte[] record = locks.take();
    metNewerData = true;
    saveKey(key);
    boolean hasVersions = isOnSavedKey();
    keyHandled = hasVersions;
    if (shouldReadFromLock(key, record)) {
      return emitLockValue(record);
    }
    return hasVersions && readVersions();
  }

  /** Reads the key whose newest version the write cursor is on. */
  private boolean readVersions() {
    keyHandled = true;
    long timestamp = cursorTimestamp();
    if (Long.compareUnsigned(timestamp, spec.readTs()) <= 0
        && plainPut.read(writes.valueAddress(), writes.valueLength())) {
      deadRun.end();
      writeStatistics.countFlow(writes.valueLength());
      return emitPlainPut(writes.keyAddress(), cursorKeyLength(), timestamp);
    }
    saveKey();
    boolean noNewerVersion = Long.compareUnsigned(timestamp, spec.readTs()) <= 0;
    if (!noNewerVersion) {
      deadRun.end();
      skipNewerVersions();
    }
    long changeTs = findLatestPutOrDelete();
    keyHandled = isOnSavedKey();
    if (noNewerVersion && (changeTs == 0 || isSavedRecordDelete())) {
      // TiKV also writes the last-change hint "no earlier change" after a Delete, so readers at
      // older timestamps may still see a value.
      skipDeadRows(changeTs == 0 ? timestamp : changeTs);
      return false;
    }
    deadRun.end();
    return emitSavedRecord(changeTs);
  }

  /** Records that the saved key is deleted, and skips any following rows known to be deleted. */
  private void skipDeadRows(long deletedTs) {
    byte[] skipTo = deadRun.add(savedKeyBytes(), deletedTs);
    if (skipTo != null) {
      keyHandled = false;
      writeStatistics.countSeek();
      onMoved(writes.seek(skipTo));
    }
  }

  /** Skips the versions above the read timestamp: a few steps, then a seek. */
  private void skipNewerVersions() {
    int steps = 0;
    while (isOnSavedKey() && Long.compareUnsigned(cursorTimestamp(), spec.readTs()) > 0) {
      metNewerData = true;
      if (spec.failsOnNewerVersion()) {
        throw LockCheck.newerVersion(savedKeyBytes(), spec, 0, cursorTimestamp());
      }
      if (++steps == SEEK_BOUND) {
        writeStatistics.countSeek();
        onMoved(writes.seek(KeyCodec.appendTimestamp(savedKeyBytes(), spec.readTs())));
      } else {
        writeStatistics.countNext();
        onMoved(writes.next());
      }
    }
  }

  /** Moves the write cursor past the versions of its current key. */
  private void skipToNextKey() {
    keyHandled = false;
    saveKey();
    int steps = 0;
    do {
      if (steps++ == SEEK_BOUND) {
        writeStatistics.countSeek();
        onMoved(writes.seek(Bytes.next(KeyCodec.appendTimestamp(savedKeyBytes(), 0))));
      } else {
        writeStatistics.countNext();
        onMoved(writes.next());
      }
    } while (isOnSavedKey());
  }
}
