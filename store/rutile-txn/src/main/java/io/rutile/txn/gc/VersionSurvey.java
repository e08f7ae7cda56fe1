package io.rutile.txn.gc;

import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.txn.record.WriteRef;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/**
 * Counts the garbage in a range of the write CF without deleting it: the records that a compaction
 * could drop at a safe point. It also builds a log-scale histogram of when the other records become
 * garbage. It makes one pass, in any number of steps. The size of obsolete values is estimated from
 * a logarithmic number of samples. Owned by one thread.
 */
final class VersionSurvey {
  /** A survey must not evict clients' data from the block cache. */
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private final long safePoint;
  private final WriteRef write = new WriteRef();
  private long records;
  private long garbage;
  private long unfilterable;
  private long values;
  private long garbageValues;

  // The number of values that a newer version has superseded, and the number and size of the
  // samples taken from them.
  private long supersededValues;
  private long samples;
  private long sampledBytes;

  /**
   * A histogram of the records that become garbage later, indexed by the bit length of the distance
   * from the safe point.
   */
  private final long[] futureGarbage = new long[Long.SIZE + 1];

  /** The same histogram, for only those records that have a value in the default CF. */
  private final long[] futureGarbageValues = new long[Long.SIZE + 1];

  // The current row (user key), the commit_ts of the last Put or Delete seen above the safe point,
  // and whether a Put or Delete at or below the safe point has been seen.
  private byte @Nullable [] row;
  private long newerChangeTs;
  private boolean hidden;

  VersionSurvey(long safePoint) {
    this.safePoint = safePoint;
  }

  /**
   * Scans up to {@code maxRecords} records of [from, end).
   *
   * @return the key to resume from, or null at the end
   */
  byte @Nullable [] scan(EngineReader reader, byte[] from, byte[] end, long maxRecords) {
    try (EngineIterator writes = reader.iterator(Cf.WRITE, from, end, SCAN)) {
      long scanned = 0;
      for (boolean valid = writes.seek(from); valid; valid = writes.next()) {
        byte[] key = writes.key();
        if (scanned++ == maxRecords) {
          return key;
        }
        count(reader, key, write.parse(writes.value()).type());
      }
    }
    return null;
  }

  private void count(EngineReader reader, byte[] key, WriteType type) {
    byte[] current = row;
    if (current == null || !KeyCodec.isVersionOf(key, current)) {
      current = KeyCodec.truncateTimestamp(key);
      row = current;
      newerChangeTs = 0;
      hidden = false;
    }
    records++;
    if (VersionFilter.hasLongValue(write)) {
      countValue(reader, current);
    }
    long ts = KeyCodec.timestamp(key);
    if (Long.compareUnsigned(ts, safePoint) > 0) {
      recordFutureGarbage(type == WriteType.PUT ? newerChangeTs : ts);
      newerChangeTs = type.changesValue() ? ts : newerChangeTs;
      return;
    }
    if (hidden || type != WriteType.PUT) {
      garbage++;
      unfilterable += VersionFilter.needsWorker(write, !hidden) ? 1 : 0;
    } else {
      recordFutureGarbage(newerChangeTs);
    }
    hidden |= type.changesValue();
  }

  private void countValue(EngineReader reader, byte[] encodedKey) {
    values++;
    garbageValues += hidden ? 1 : 0;
    if ((hidden || newerChangeTs != 0) && Long.bitCount(++supersededValues) == 1) {
      byte[] value = reader.get(Cf.DEFAULT, KeyCodec.appendTimestamp(encodedKey, write.startTs()));
      samples++;
      sampledBytes += value == null ? 0 : value.length;
    }
  }

  /** Counts the current record as becoming garbage at the given safe point; 0 means never. */
  private void recordFutureGarbage(long timestamp) {
    if (timestamp != 0) {
      int bits = Long.SIZE - Long.numberOfLeadingZeros(timestamp - safePoint);
      futureGarbage[bits]++;
      futureGarbageValues[bits] += VersionFilter.hasLongValue(write) ? 1 : 0;
    }
  }

  private long bytesOf(long valueCount) {
    return samples == 0 ? 0 : valueCount * (sampledBytes / samples);
  }

  /** Whether there is garbage that the filter cannot drop, which the GC worker must delete. */
  boolean hasUnfilterableGarbage() {
    return unfilterable > 0;
  }

  /** Whether the region has enough garbage for a compaction of the write CF. */
  boolean reachesThresholds(GcSettings.CompactionThresholds thresholds) {
    return thresholds.isReached(garbage, records, bytesOf(garbageValues));
  }

  /** The number of values that readers at or above the safe point can still see. */
  long liveValues() {
    return values - garbageValues;
  }

  /** The estimated size of an obsolete value; 0 if there was none to sample. */
  long meanValueBytes() {
    return bytesOf(1);
  }

  long records() {
    return records;
  }

  /** The number of records that no reader at or above the safe point can see. */
  long garbage() {
    return garbage;
  }

  /**
   * Returns a safe point below which the garbage stays under the thresholds, barring new writes.
   * Returns {@link TimeStamp#MAX} if the garbage never reaches them.
   *
   * @param collected whether the current garbage has been removed since the survey
   */
  long nextCompactionTs(GcSettings.CompactionThresholds thresholds, boolean collected) {
    long total = collected ? records - garbage : records;
    long sum = collected ? 0 : garbage;
    long valueSum = collected ? 0 : garbageValues;
    for (int bits = 1; bits <= Long.SIZE; bits++) {
      sum += futureGarbage[bits];
      valueSum += futureGarbageValues[bits];
      if (thresholds.isReached(sum, total, bytesOf(valueSum))) {
        return safePoint + (1L << (bits - 1));
      }
    }
    return TimeStamp.MAX;
  }
}
