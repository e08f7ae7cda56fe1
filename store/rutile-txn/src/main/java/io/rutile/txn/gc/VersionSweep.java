package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.txn.command.action.GcAction;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.record.WriteRef;
import io.rutile.txn.record.WriteType;

/**
 * Finds the garbage in a range: scans the write CF once, and passes the keys that have garbage to
 * {@link GcAction}. It also computes the lowest safe point at which a kept record becomes garbage,
 * so that an idle region need not be scanned before then.
 *
 * <p>Keys are in the same form as the reader's keys, with or without the data prefix.
 */
final class VersionSweep {
  /** GC must not evict clients' data from the block cache. */
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private VersionSweep() {}

  /**
   * Collects one batch of the keys in [from, end).
   *
   * @throws io.rutile.base.error.CorruptionException if a record cannot be read
   */
  static GarbageSweep.Batch next(
      EngineReader reader, byte[] from, byte[] end, GarbageSweep.Params params) {
    return new Run(reader, params, false).scan(from, end);
  }

  /** Like {@link #next}, but only for keys with garbage that {@link VersionFilter} cannot drop. */
  static GarbageSweep.Batch nextUnfilterable(
      EngineReader reader, byte[] from, byte[] end, GarbageSweep.Params params) {
    return new Run(reader, params, true).scan(from, end);
  }

  /** The state of one batch. Owned by one thread. */
  private static final class Run {
    private final EngineReader reader;
    private final GarbageSweep.Params params;
    private final boolean onlyUnfilterable;
    private final TxnChanges changes = new TxnChanges();
    private final WriteRef write = new WriteRef();
    private long scanned;
    private long removed;
    private int keys;
    private long nextGarbageTs = TimeStamp.MAX;

    Run(EngineReader reader, GarbageSweep.Params params, boolean onlyUnfilterable) {
      this.onlyUnfilterable = onlyUnfilterable;
      this.reader = reader;
      this.params = params;
    }

    GarbageSweep.Batch scan(byte[] from, byte[] end) {
      byte[] next = null;
      try (EngineIterator writes = reader.iterator(Cf.WRITE, from, end, SCAN)) {
        boolean valid = writes.seek(from);
        while (valid) {
          byte[] key = KeyCodec.truncateTimestamp(writes.key());
          if (isFull() || !scanVersions(writes, key)) {
            next = key;
            break;
          }
          valid = writes.valid();
        }
      }
      return new GarbageSweep.Batch(
          changes.modifies(), changes.sizeBytes(), next, scanned, removed, nextGarbageTs);
    }

    private boolean isFull() {
      return keys >= params.maxKeys()
          || changes.sizeBytes() >= params.maxBytes()
          || scanned >= params.maxScanned();
    }

    /**
     * Scans the versions of a key, newest first, and leaves the iterator after the last.
     *
     * @return false if the batch is full and the key must be scanned again
     */
    private boolean scanVersions(EngineIterator writes, byte[] key) {
      long newerChangeTs = 0;
      boolean isHidden = false;
      boolean valid = true;
      while (valid) {
        byte[] versionKey = writes.key();
        if (!KeyCodec.isVersionOf(versionKey, key)) {
          return true;
        }
        scanned++;
        long ts = KeyCodec.timestamp(versionKey);
        WriteType type = write.parse(writes.value()).type();
        boolean belowSafePoint = Long.compareUnsigned(ts, params.safePoint()) <= 0;
        boolean garbage = belowSafePoint && (isHidden || type != WriteType.PUT);
        if (garbage && (!onlyUnfilterable || VersionFilter.needsWorker(write, !isHidden))) {
          boolean complete = collect(key);
          writes.seek(Bytes.next(KeyCodec.appendTimestamp(key, 0)));
          return complete;
        }
        if (type.changesValue()) {
          updateNextGarbageTs(newerChangeTs);
          newerChangeTs = ts;
          isHidden = belowSafePoint;
        }
        if (type != WriteType.PUT) {
          updateNextGarbageTs(ts);
        }
        valid = writes.next();
      }
      return true;
    }

    private boolean collect(byte[] key) {
      GcAction.Progress progress =
          GcAction.collect(changes, reader, key, params.safePoint(), params.maxBytes());
      scanned += progress.scanned();
      removed += progress.deleted();
      keys++;
      return progress.complete();
    }

    private void updateNextGarbageTs(long timestamp) {
      if (timestamp != 0 && Long.compareUnsigned(timestamp, nextGarbageTs) < 0) {
        nextGarbageTs = timestamp;
      }
    }
  }
}
