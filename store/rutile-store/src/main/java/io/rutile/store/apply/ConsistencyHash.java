package io.rutile.store.apply;

import com.google.protobuf.ByteString;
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
import java.util.OptionalLong;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The hash that a consistency check compares: a checksum of a region's keys, values and metadata as
 * of some entry. It is equal on all replicas that have applied the same entries.
 *
 * <p>Replicas run GC independently, so the hash covers only what GC must keep at the given safe
 * point: all versions above the safe point, and each key's newest version at or below it, with its
 * value, if that version is a visible Put. RawKV versions in API V2 are treated in the same way.
 * The hash excludes the values of other old versions, API V1 raw keys that look like old versions,
 * API V1TTL's keys with a TTL, and API V2's expiry times, which for imported keys come from each
 * replica's own clock. It is valid on a replica that has not run GC at a higher safe point. With a
 * safe point of 0, no version is old.
 */
public final class ConsistencyHash {
  /** The first byte of a request's context that selects an MVCC hash, as in TiKV. */
  private static final byte MVCC_METHOD = 1;

  private static final int CONTEXT_LENGTH = 1 + Long.BYTES;
  private static final int ENCODED_GROUP_BYTES = 9;
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private final EngineReader data;
  private final long safePoint;
  private final CRC32 checksum = new CRC32();

  /**
   * The checksum that a leader of release 0.3.0 or earlier sends. Of API V2's RawKV versions, it
   * covers exactly those above the safe point.
   */
  private final CRC32 legacyChecksum = new CRC32();

  private final RecordReader records;

  private ConsistencyHash(EngineReader data, long safePoint, RecordReader records) {
    this.data = data;
    this.records = records;
    this.safePoint = safePoint;
  }

  /** Encodes the safe point as a ComputeHash context. */
  static ByteString context(long safePoint) {
    return safePoint == 0
        ? ByteString.EMPTY
        : ByteString.copyFrom(
            ByteBuffer.allocate(CONTEXT_LENGTH).put(MVCC_METHOD).putLong(safePoint).flip());
  }

  /** Decodes the safe point of a context; 0 if it has none. */
  static long safePoint(ByteString context) {
    return context.size() == CONTEXT_LENGTH && context.byteAt(0) == MVCC_METHOD
        ? context.asReadOnlyByteBuffer().getLong(1)
        : 0;
  }

  /**
   * Whether a hash at this safe point can be compared.
   *
   * @param gcSafePoint this replica's GC safe point when the hash was finished
   */
  static boolean isComparable(long safePoint, OptionalLong gcSafePoint) {
    return gcSafePoint.isPresent() && Long.compareUnsigned(gcSafePoint.getAsLong(), safePoint) <= 0;
  }

  /** Hashes all data in the region's range. Blocks on disk. */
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
    hash.addValue(region.toByteArray());
    return RegionHash.exchanged(hash.checksum.getValue(), hash.legacyChecksum.getValue());
  }

  private void addAll(EngineIterator iterator, boolean versioned) {
    byte[] finishedRow = null;
    for (; iterator.valid(); iterator.next()) {
      byte[] key = iterator.key();
      byte[] value = iterator.value();
      if (!versioned) {
        add(key, value);
      } else if (isOld(key)) {
        if (finishedRow == null || !KeyCodec.isVersionOf(key, finishedRow)) {
          finishedRow = KeyCodec.truncateTimestamp(key);
          if (records.isPermanentRawVersion(key, value)) {
            update(checksum, key, value);
          }
        }
      } else if (!records.mayExpire(value)) {
        update(checksum, key, records.withoutExpiry(key, value));
        update(legacyChecksum, key, value);
      }
    }
  }

  private void addWrites(EngineIterator it) {
    byte[] finishedRow = null;
    for (; it.valid(); it.next()) {
      byte[] key = it.key();
      if (!isOld(key)) {
        add(key, it.value());
      } else if (finishedRow == null || !KeyCodec.isVersionOf(key, finishedRow)) {
        finishedRow = addIfVisible(key, it.value()) ? KeyCodec.truncateTimestamp(key) : null;
      }
    }
  }

  /**
   * Hashes a write record at or below the safe point if it is a visible Put. Returns whether the
   * record hides the key's older versions.
   */
  private boolean addIfVisible(byte[] key, byte[] value) {
    try {
      records.readWrite(value);
    } catch (CorruptionException e) {
      add(key, value); // The record is not an MVCC version.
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
    update(checksum, key, value);
    update(legacyChecksum, key, value);
  }

  private static void update(CRC32 crc, byte[] key, byte[] value) {
    crc.update(key);
    crc.update(value);
  }

  private void addValue(byte @Nullable [] value) {
    if (value != null) {
      checksum.update(value);
      legacyChecksum.update(value);
    }
  }

  /** Whether a key has the form of a version and its timestamp is not above the safe point. */
  private boolean isOld(byte[] key) {
    int row = key.length - KeyCodec.TIMESTAMP_LENGTH;
    return safePoint != 0
        && row > ENCODED_GROUP_BYTES
        && (row - 1) % ENCODED_GROUP_BYTES == 0
        && Long.compareUnsigned(KeyCodec.timestamp(key), safePoint) <= 0;
  }
}
