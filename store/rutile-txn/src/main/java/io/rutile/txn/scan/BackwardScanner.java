package io.rutile.txn.scan;

import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.EngineReader;
import io.rutile.txn.mvcc.LockCheck;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;

/**
 * A reverse MVCC scan. It reaches a key's oldest version first, so it steps toward newer versions,
 * saving a copy of the last Put or Delete at or below the read timestamp. After {@link
 * #VERSION_BOUND} versions, it seeks directly to the visible version instead.
 */
final class BackwardScanner extends MvccScanner {
  /** The number of versions of one key to step over before seeking. */
  private static final int VERSION_BOUND = Threshold.of(16);

  private final DeadRun deadRun;
  private boolean started;

  BackwardScanner(EngineReader reader, ReadSpec spec, ScanRange range, ReadStatistics statistics) {
    super(reader, spec, range, statistics);
    this.deadRun = new DeadRun(reader.deadRanges(), spec.readTs());
  }

  @Override
  boolean isReverse() {
    return true;
  }

  @Override
  public boolean next() {
    if (!started) {
      started = true;
      writeStatistics.countSeekForPrev();
      onMoved(writes.seekToLast());
    }
    while (true) {
      if (!locks.isEmpty() && isLockNext()) {
        if (readLockedKey()) {
          return true;
        }
      } else if (!valid) {
        deadRun.end();
        return false;
      } else {
        saveKey();
        if (readVersions()) {
          return true;
        }
      }
    }
  }

  private boolean isLockNext() {
    return !valid || locks.compareTo(writes.keyAddress(), cursorKeyLength()) >= 0;
  }

  private boolean readLockedKey() {
    deadRun.end();
    byte[] key = locks.key();
    byte[] record = locks.take();
    metNewerData = true;
    saveKey(key);
    boolean readFromLock;
    try {
      readFromLock = shouldReadFromLock(key, record);
    } catch (RuntimeException e) {
      skipVersions();
      throw e;
    }
    if (readFromLock) {
      skipVersions();
      return emitLockValue(record);
    }
    return isOnSavedKey() && readVersions();
  }

  /** Reads the saved key, starting at its oldest version, and moves to the previous key. */
  private boolean readVersions() {
    long changeTs = 0;
    int changeLength = 0;
    for (int seen = 0; seen < VERSION_BOUND; seen++) {
      if (!isOnSavedKey()) {
        if (changeTs == 0 || OffHeap.getByte(savedRecord.address()) == 'D') {
          skipDeadRows(changeTs);
          return false;
        }
        deadRun.end();
        return emit(changeTs, changeLength);
      }
      long timestamp = cursorTimestamp();
      if (Long.compareUnsigned(timestamp, spec.readTs()) > 0) {
        metNewerData = true;
        deadRun.end();
        skipVersions();
        checkNewerVersion(timestamp);
        return emit(changeTs, changeLength);
      }
      long record = writes.valueAddress();
      int length = writes.valueLength();
      if (length > 0 && (OffHeap.getByte(record) == 'P' || OffHeap.getByte(record) == 'D')) {
        changeTs = timestamp;
        changeLength = length;
        OffHeap.copy(record, savedRecord.reserve(length), length);
      }
      writeStatistics.countFlow(length);
      writeStatistics.countPrev();
      onMoved(writes.prev());
    }
    return seekVersion();
  }

  private boolean emit(long changeTs, int changeLength) {
    if (changeTs == 0) {
      return false;
    }
    if (plainPut.read(savedRecord.address(), changeLength)) {
      return emitPlainPut(savedKey.address(), savedKeyLength(), changeTs);
    }
    parse(OffHeap.toArray(savedRecord.address(), changeLength));
    return emitSavedRecord(changeTs);
  }

  /** Seeks to the visible version, for a key with many versions. */
  private boolean seekVersion() {
    byte[] key = savedKeyBytes();
    seekTo(key, TimeStamp.MAX);
    long newest = isOnSavedKey() ? cursorTimestamp() : 0;
    boolean noNewerVersion = Long.compareUnsigned(newest, spec.readTs()) <= 0;
    if (!noNewerVersion) {
      metNewerData = true;
      deadRun.end();
      if (spec.failsOnNewerVersion()) {
        seekBefore(key);
        checkNewerVersion(newest);
      }
      seekTo(key, spec.readTs());
    }
    long changeTs = findLatestPutOrDelete();
    seekBefore(key);
    if (noNewerVersion && (changeTs == 0 || isSavedRecordDelete())) {
      // The last-change hint "no earlier change" may follow a Delete, so readers at older
      // timestamps may still see a value.
      skipDeadRows(changeTs == 0 ? newest : changeTs);
      return false;
    }
    deadRun.end();
    return emitSavedRecord(changeTs);
  }

  private void seekTo(byte[] key, long timestamp) {
    writeStatistics.countSeek();
    onMoved(writes.seek(KeyCodec.appendTimestamp(key, timestamp)));
  }

  /** Records that the saved key is deleted, and skips any preceding rows known to be deleted. */
  private void skipDeadRows(long deletedTs) {
    byte[] skipTo = deadRun.addBefore(savedKeyBytes(), deletedTs);
    if (skipTo != null && valid) {
      seekBefore(skipTo);
    }
  }

  private void checkNewerVersion(long timestamp) {
    if (spec.failsOnNewerVersion()) {
      throw LockCheck.newerVersion(savedKeyBytes(), spec, 0, timestamp);
    }
  }

  /** Moves the write cursor before the versions of the saved key. */
  private void skipVersions() {
    for (int step = 0; isOnSavedKey(); step++) {
      if (step == SEEK_BOUND) {
        seekBefore(savedKeyBytes());
      } else {
        writeStatistics.countPrev();
        onMoved(writes.prev());
      }
    }
  }

  private void seekBefore(byte[] key) {
    writeStatistics.countSeekForPrev();
    onMoved(writes.seekForPrev(key));
  }
}
