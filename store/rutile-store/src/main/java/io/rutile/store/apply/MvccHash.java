package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.metapb.Region;
import io.rutile.region.observe.RecordReader;
import io.rutile.store.region.DataKeys;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * TiKV's default consistency hash. It covers all versions and locks above a safe point that is two
 * minutes ahead of the leader's GC safe point. Used once, by one thread.
 *
 * <p>It must match TiKV bit for bit, including these quirks of TiKV's scan of the three CFs:
 *
 * <ul>
 *   <li>When the scan reaches the first lock, it hashes all remaining locks too.
 *   <li>After a value in the default CF that belongs to no scanned key, no later value is hashed.
 *   <li>A key's list of start_ts values, which is binary-searched for each value, is sorted only
 *       for the first key that has values. For unsorted lists the result depends on the search
 *       algorithm, which Rust changed between TiKV 8.1 and 8.5, so both results are computed.
 * </ul>
 */
final class MvccHash {
  private static final byte METHOD = 1;
  private static final int CONTEXT_LENGTH = 1 + Long.BYTES;
  private static final long WINDOW_MILLIS = 120_000;
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private final long safePoint;
  private final CRC32 checksum = new CRC32();
  private final CRC32 legacyChecksum = new CRC32();
  private final RecordReader records;
  private long[] startTimestamps = new long[8];
  private int startTsCount;
  private boolean sorted;

  private MvccHash(long safePoint, RecordReader records) {
    this.records = records;
    this.safePoint = safePoint;
  }

  /** Builds the ComputeHash context from the leader's GC safe point. */
  static ByteString context(long gcSafePoint) {
    long safePoint = TimeStamp.compose(TimeStamp.physicalMillis(gcSafePoint) + WINDOW_MILLIS, 0);
    return ByteString.copyFrom(
        ByteBuffer.allocate(CONTEXT_LENGTH)
            .order(ByteOrder.LITTLE_ENDIAN)
            .put(METHOD)
            .putLong(safePoint)
            .flip());
  }

  static boolean isSelectedBy(ByteString context) {
    return context.size() == CONTEXT_LENGTH
        && context.byteAt(0) == METHOD
        && context.byteAt(1) == 0;
  }

  static long safePoint(ByteString context) {
    return context.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).getLong(1);
  }

  /** The hash, or null where TiKV computes none: with no safe point, or for unreadable records. */
  static @Nullable RegionHash of(
      EngineReader data, Region region, long safePoint, RecordReader records) {
    if (Long.compareUnsigned(safePoint, TimeStamp.compose(WINDOW_MILLIS, 0)) <= 0) {
      return null;
    }
    MvccHash hash = new MvccHash(safePoint, records);
    byte[] start = DataKeys.of(region.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(region.getEndKey().toByteArray());
    try (EngineIterator locks = data.iterator(Cf.LOCK, start, end, SCAN);
        EngineIterator values = data.iterator(Cf.DEFAULT, start, end, SCAN);
        EngineIterator writes = data.iterator(Cf.WRITE, start, end, SCAN)) {
      locks.seekToFirst();
      values.seekToFirst();
      writes.seekToFirst();
      while (locks.valid() || writes.valid()) {
        hash.addRow(locks, values, writes);
      }
    } catch (CorruptionException e) {
      return null;
    }
    RawHash.addState(hash.checksum, data, region.getId());
    RawHash.addState(hash.legacyChecksum, data, region.getId());
    return RegionHash.of(hash.checksum.getValue(), hash.legacyChecksum.getValue());
  }

  private void addRow(EngineIterator locks, EngineIterator values, EngineIterator writes) {
    byte[] lockKey = locks.valid() ? locks.key() : null;
    byte[] writeKey = writes.valid() ? KeyCodec.truncateTimestamp(writes.key()) : null;
    int order =
        lockKey == null
            ? 1
            : writeKey == null ? -1 : Integer.signum(Bytes.compare(lockKey, writeKey));
    byte[] row = order < 0 ? lockKey : writeKey;
    startTsCount = 0;
    if (order >= 0) {
      for (; writes.valid() && isVersionOf(row, writes.key()); writes.next()) {
        addWrite(writes.key(), writes.value());
      }
    }
    if (order <= 0) {
      for (; locks.valid(); locks.next()) {
        addLock(locks.key(), locks.value());
      }
    }
    for (; values.valid() && isVersionOf(row, values.key()); values.next()) {
      addValue(values.key(), values.value());
    }
  }

  private static boolean isVersionOf(byte @Nullable [] row, byte[] versioned) {
    return Arrays.equals(row, KeyCodec.truncateTimestamp(versioned));
  }

  private boolean isOld(long timestamp) {
    return Long.compareUnsigned(timestamp, safePoint) <= 0;
  }

  private void addWrite(byte[] key, byte[] value) {
    if (isOld(KeyCodec.timestamp(key))) {
      return;
    }
    records.readWrite(value);
    add(checksum, key, value);
    add(legacyChecksum, key, value);
    if (startTsCount == startTimestamps.length) {
      startTimestamps = Arrays.copyOf(startTimestamps, 2 * startTsCount);
    }
    startTimestamps[startTsCount++] = records.startTs();
  }

  private void addLock(byte[] key, byte[] value) {
    if (!isOld(records.lockStartTs(value))) { // TiKV does not hash shared locks either.
      add(checksum, key, value);
      add(legacyChecksum, key, value);
    }
  }

  private void addValue(byte[] key, byte[] value) {
    if (!sorted) {
      Arrays.sort(startTimestamps, 0, startTsCount);
      sorted = true;
    }
    long startTs = KeyCodec.timestamp(key);
    if (isOld(startTs)) {
      return;
    }
    if (binarySearch(startTs)) {
      add(checksum, key, value);
    }
    if (legacyBinarySearch(startTs)) {
      add(legacyChecksum, key, value);
    }
  }

  private static void add(CRC32 checksum, byte[] key, byte[] value) {
    checksum.update(key);
    checksum.update(value);
  }

  private boolean binarySearch(long startTs) {
    int base = 0;
    for (int size = startTsCount; size > 1; size -= size / 2) {
      int middle = base + size / 2;
      base = Long.compareUnsigned(startTimestamps[middle], startTs) > 0 ? base : middle;
    }
    return startTsCount > 0 && startTimestamps[base] == startTs;
  }

  private boolean legacyBinarySearch(long startTs) {
    int left = 0;
    int right = startTsCount;
    while (left < right) {
      int middle = left + (right - left) / 2;
      int order = Long.compareUnsigned(startTimestamps[middle], startTs);
      if (order == 0) {
        return true;
      }
      left = order < 0 ? middle + 1 : left;
      right = order > 0 ? middle : right;
    }
    return false;
  }
}
