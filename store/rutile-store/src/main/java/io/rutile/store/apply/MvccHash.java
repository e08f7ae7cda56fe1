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
 * <p>It must match TiKV bit for bit, so at the first lock it hashes all remaining locks too. Two
 * more quirks make TiKV's hash depend on how far a replica has run GC. A mismatch stops a store, so
 * no hash is computed for data that could trigger them:
 *
 * <ul>
 *   <li>After a value in the default CF that belongs to no scanned key, no later value is hashed.
 *       The value of a lock can be one, since its key's old versions may have been collected.
 *   <li>A key's list of start_ts values, which is binary-searched for each value, is sorted only
 *       for the first key that has values, even old ones.
 * </ul>
 */
final class MvccHash {
  private static final byte METHOD = 1;
  private static final int CONTEXT_LENGTH = 1 + Long.BYTES;
  private static final long WINDOW_MILLIS = 120_000;
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private final long safePoint;
  private final CRC32 checksum = new CRC32();
  private final RecordReader records;
  private int recentWrites;
  private long lastStartTs;
  private long valuesExpected;
  private boolean mayDependOnGc;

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

  /** The hash, or null with no safe point, for unreadable records, or if it may depend on GC. */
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
      if (hash.mayDependOnGc || (values.valid() && hash.valuesExpected > 0)) {
        return null;
      }
    } catch (CorruptionException e) {
      return null;
    }
    RawHash.addState(hash.checksum, data, region.getId());
    return RegionHash.of(hash.checksum.getValue());
  }

  private void addRow(EngineIterator locks, EngineIterator values, EngineIterator writes) {
    byte[] lockKey = locks.valid() ? locks.key() : null;
    byte[] writeKey = writes.valid() ? KeyCodec.truncateTimestamp(writes.key()) : null;
    int order =
        lockKey == null
            ? 1
            : writeKey == null ? -1 : Integer.signum(Bytes.compare(lockKey, writeKey));
    byte[] row = order < 0 ? lockKey : writeKey;
    recentWrites = 0;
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
    add(key, value);
    recentWrites++;
    lastStartTs = records.startTs();
    if (!isOld(lastStartTs) && records.hasValueAt(lastStartTs) && !records.hasShortValue()) {
      valuesExpected++;
    }
  }

  private void addLock(byte[] key, byte[] value) {
    if (!isOld(records.lockStartTs(value))) { // TiKV does not hash shared locks either.
      add(key, value);
    }
  }

  private void addValue(byte[] key, byte[] value) {
    long startTs = KeyCodec.timestamp(key);
    if (!isOld(startTs)) {
      mayDependOnGc |= recentWrites != 1 || startTs != lastStartTs;
      valuesExpected--;
      add(key, value);
    }
  }

  private void add(byte[] key, byte[] value) {
    checksum.update(key);
    checksum.update(value);
  }
}
