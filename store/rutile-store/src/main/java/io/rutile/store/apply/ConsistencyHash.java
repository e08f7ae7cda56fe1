package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.metapb.Region;
import io.rutile.region.observe.RecordReader;
import io.rutile.store.region.DataKeys;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * What a consistency check compares: a checksum over the keys and values of a region, and over the
 * region itself, as they are after some entry. Equal on all replicas that applied the same entries.
 *
 * <p>Each replica collects old versions when it likes, so the hash is over what it may not collect
 * at the given safe point: versions above it, and of each row the newest at or below it if that is
 * a Put that readers may use, with its value. The same goes for RawKV versions in API V2. The
 * values of other versions that old are left out, and with them raw keys of API V1 that look like
 * such, and raw keys with a TTL. It holds on a replica that has collected at no larger safe point;
 * at 0 it is over everything.
 *
 * <p>Stateless.
 */
public final class ConsistencyHash {
  /** The mark of the method in a request's context, as TiKV has it: by versions. */
  private static final byte BY_VERSION = 1;

  private static final int CONTEXT_LENGTH = 1 + Long.BYTES;
  private static final int GROUP = 9;
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private final EngineReader data;
  private final long safePoint;
  private final CRC32 checksum = new CRC32();

  /** Kept apart, because a leader of release 0.3.0 or earlier sends a hash without them. */
  private final CRC32 oldRawVersions = new CRC32();

  private final RecordReader records;

  private ConsistencyHash(EngineReader data, long safePoint, RecordReader records) {
    this.data = data;
    this.records = records;
    this.safePoint = safePoint;
  }

  /** What tells the replicas the safe point. */
  static ByteString context(long safePoint) {
    return safePoint == 0
        ? ByteString.EMPTY
        : ByteString.copyFrom(
            ByteBuffer.allocate(CONTEXT_LENGTH).put(BY_VERSION).putLong(safePoint).flip());
  }

  /** The safe point that the context names; 0 when it names none. */
  static long safePoint(ByteString context) {
    return context.size() == CONTEXT_LENGTH && context.byteAt(0) == BY_VERSION
        ? context.asReadOnlyByteBuffer().getLong(1)
        : 0;
  }

  /**
   * Whether a hash for that safe point may be compared.
   *
   * @param collectedUpTo what this replica may have collected by the time the hash was complete
   */
  static boolean holds(long safePoint, OptionalLong collectedUpTo) {
    return collectedUpTo.isPresent()
        && Long.compareUnsigned(collectedUpTo.getAsLong(), safePoint) <= 0;
  }

  /** Reads everything in the region's range; blocks on the disk. */
  public static byte[] of(EngineReader data, Region region, long safePoint, RecordReader records) {
    return regionHash(data, region, safePoint, records).hash();
  }

  static RegionHash regionHash(
      EngineReader data, Region region, long safePoint, RecordReader records) {
    byte[] start = DataKeys.of(region.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(region.getEndKey().toByteArray());
    ConsistencyHash hash = new ConsistencyHash(data, safePoint, records);
    for (Cf cf : Cf.data()) {
      try (EngineIterator it = data.iterator(cf, start, end, SCAN)) {
        it.seekToFirst();
        if (cf == Cf.WRITE) {
          hash.addWrites(it);
        } else {
          hash.addAll(it, cf == Cf.DEFAULT);
        }
      }
    }
    hash.checksum.update(region.toByteArray());
    long common = hash.checksum.getValue();
    return RegionHash.exchanged(common ^ hash.oldRawVersions.getValue(), common);
  }

  private void addAll(EngineIterator it, boolean versioned) {
    byte[] settledRow = null;
    for (; it.valid(); it.next()) {
      byte[] key = it.key();
      byte[] value = it.value();
      if (!versioned || !(isOld(key) || records.mayExpire(value))) {
        add(key, value);
      } else if (isOld(key) && (settledRow == null || !KeyCodec.isVersionOf(key, settledRow))) {
        settledRow = KeyCodec.truncateTimestamp(key);
        if (records.isPermanentRawVersion(key, value)) {
          oldRawVersions.update(key);
          oldRawVersions.update(value);
        }
      }
    }
  }

  private void addWrites(EngineIterator it) {
    byte[] settledRow = null;
    for (; it.valid(); it.next()) {
      byte[] key = it.key();
      if (!isOld(key)) {
        add(key, it.value());
      } else if (settledRow == null || !KeyCodec.isVersionOf(key, settledRow)) {
        settledRow = settles(key, it.value()) ? KeyCodec.truncateTimestamp(key) : null;
      }
    }
  }

  /** Whether this record, the newest at or below the safe point so far, is what readers see. */
  private boolean settles(byte[] key, byte[] value) {
    try {
      records.readWrite(value);
    } catch (CorruptionException e) {
      add(key, value); // Not a version after all.
      return false;
    }
    if (!records.changesValue()) {
      return false;
    }
    if (records.hasValueAt(safePoint)) {
      add(key, value);
      if (!records.hasShortValue()) {
        byte[] row = KeyCodec.truncateTimestamp(key);
        addValue(data.get(Cf.DEFAULT, KeyCodec.appendTimestamp(row, records.startTs())));
      }
    }
    return true;
  }

  private void add(byte[] key, byte[] value) {
    checksum.update(key);
    checksum.update(value);
  }

  private void addValue(byte @Nullable [] value) {
    if (value != null) {
      checksum.update(value);
    }
  }

  /** Whether a key has the form of a version and its timestamp is not above the safe point. */
  private boolean isOld(byte[] key) {
    int row = key.length - KeyCodec.TIMESTAMP_LENGTH;
    return safePoint != 0
        && row > GROUP
        && (row - 1) % GROUP == 0
        && Long.compareUnsigned(KeyCodec.timestamp(key), safePoint) <= 0;
  }
}
