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
final class DescendingRows extends NewestRows {
  /** The number of versions of one key to step over before seeking. */
  private static final int VERSION_BOUND = Threshold.of(16);

  private final DeadRun deadRun;
  private boolean started;

  DescendingRows(EngineReader reader, ReadSpec spec, ScanRange range, ReadStatistics statistics) {
    super(reader, spec, range, statistics);
    this.deadRun = new DeadRun(reader.deadRanges(), spec.readTs());
  }

  @Override
  boolean descends() {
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
        holdKey();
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
    holdKey(key);
    boolean readsThrough;
    try {
      readsThrough = readsThrough(key, record);
    } catch (RuntimeException e) {
      skipVersions();
      throw e;
    }
    if (readsThrough) {
      skipVersions();
      return emitLocked(record);
    }
    return isOnHeldKey() && readVersions();
  }

  /** Reads the saved key, starting at its oldest version, and moves to the previous key. */
  private boolean readVersions() {
    long changeTs = 0;
    int changeLength = 0;
    for (int seen = 0; seen < VERSION_BOUND; seen++) {
      if (!isOnHeldKey()) {
        if (changeTs == 0 || OffHeap.getByte(heldRecord.address()) == 'D') {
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
        OffHeap.copy(record, heldRecord.reserve(length), length);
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
    if (plain.read(heldRecord.address(), changeLength)) {
      return emitPlain(heldKey.address(), heldKeyLength(), changeTs);
    }
    parse(OffHeap.toArray(heldRecord.address(), changeLength));
    return emitHeld(changeTs);
  }

  /** Seeks to the visible version, for a key with many versions. */
  private boolean seekVersion() {
    byte[] key = heldKeyBytes();
    seekTo(key, TimeStamp.MAX);
    long newest = isOnHeldKey() ? cursorTimestamp() : 0;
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
    long changeTs = walkToChange();
    seekBefore(key);
    if (noNewerVersion && (changeTs == 0 || holdsDelete())) {
      // The last-change hint "no earlier change" may follow a Delete, so readers at older
      // timestamps may still see a value.
      skipDeadRows(changeTs == 0 ? newest : changeTs);
      return false;
    }
    deadRun.end();
    return emitHeld(changeTs);
  }

  private void seekTo(byte[] key, long timestamp) {
    writeStatistics.countSeek();
    onMoved(writes.seek(KeyCodec.appendTimestamp(key, timestamp)));
  }

  /** Records that the saved key is deleted, and skips any preceding rows known to be deleted. */
  private void skipDeadRows(long deletedTs) {
    byte[] skipTo = deadRun.addBefore(heldKeyBytes(), deletedTs);
    if (skipTo != null && valid) {
      seekBefore(skipTo);
    }
  }

  private void checkNewerVersion(long timestamp) {
    if (spec.failsOnNewerVersion()) {
      throw LockCheck.newerVersion(heldKeyBytes(), spec, 0, timestamp);
    }
  }

  /** Moves the write cursor before the versions of the saved key. */
  private void skipVersions() {
    for (int step = 0; isOnHeldKey(); step++) {
      if (step == SEEK_BOUND) {
        seekBefore(heldKeyBytes());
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
