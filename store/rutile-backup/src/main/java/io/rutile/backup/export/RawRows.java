package io.rutile.backup.export;

import io.rutile.backup.limit.MemoryReservation;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.txn.raw.RawEntries;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a raw backup: RawKV entries with their expiry times, except deleted and expired
 * entries. When converting to API V2, each key gets the raw key prefix and the oldest possible
 * version.
 */
final class RawRows implements Rows {
  private static final byte[] V2_PREFIX = {'r', 0, 0, 0};
  private static final long FIRST_VERSION = 1;

  /** A value has up to three copies in memory: as stored, as the user sees it, and for API V2. */
  private static final long VALUE_COPIES = 3;

  private final RawEntries entries;
  private final boolean convertToV2;
  private final long nowSeconds;
  private final Cf cf;
  private final InPlaceCursor cursor;
  private final MemoryReservation memory;
  private byte @Nullable [] previousKey;
  private boolean started;
  private boolean valid;
  private boolean closed;

  /** The length of the current value if it needs a reservation, otherwise 0. */
  private int largeValueBytes;

  /**
   * @param cursor the cursor to read, which {@link #close} closes
   * @param convertToV2 whether the backup is for API V2 and the store is not
   */
  RawRows(
      InPlaceCursor cursor,
      Cf cf,
      RawEntries entries,
      boolean convertToV2,
      long nowSeconds,
      MemoryReservation memory) {
    this.entries = entries;
    this.convertToV2 = convertToV2;
    this.nowSeconds = nowSeconds;
    this.cf = cf;
    this.cursor = cursor;
    this.memory = memory;
  }

  static byte[] addV2Prefix(byte[] userKey) {
    return Bytes.concat(V2_PREFIX, userKey);
  }

  static byte[] stripV2Prefix(byte[] v2Key) {
    return Arrays.copyOfRange(v2Key, V2_PREFIX.length, v2Key.length);
  }

  @Override
  public List<Row> next() {
    List<Row> rows;
    do {
      memory.replace(VALUE_COPIES * largeValueBytes);
      rows = read();
    } while (rows.isEmpty() && valid);
    return rows;
  }

  /**
   * Reads a batch. It stops before a large value, so that the caller can wait for memory while the
   * cursor does not pin the engine.
   */
  private List<Row> read() {
    boolean reserved = largeValueBytes > 0;
    largeValueBytes = 0;
    List<Row> rows = new ArrayList<>(BATCH_ROWS);
    cursor.hold();
    try {
      if (!started) {
        started = true;
        valid = cursor.seekToFirst();
      }
      int bytes = 0;
      for (; valid && rows.size() < BATCH_ROWS && bytes < BATCH_BYTES; valid = cursor.next()) {
        byte[] engineKey = cursor.key();
        byte[] key = entries.encodedKeyOf(engineKey);
        if (!Arrays.equals(key, previousKey)) {
          if (!reserved && cursor.valueLength() >= BATCH_BYTES) {
            largeValueBytes = cursor.valueLength();
            break;
          }
          reserved = false;
          previousKey = key;
          byte[] stored = cursor.value();
          byte[] value = entries.visibleValue(stored, nowSeconds);
          if (value != null) {
            rows.add(row(engineKey, entries.userKey(key), stored, value));
            bytes += key.length + value.length;
          }
        }
      }
    } finally {
      cursor.release();
    }
    return rows;
  }

  private Row row(byte[] engineKey, byte[] userKey, byte[] stored, byte[] value) {
    if (!convertToV2) {
      return new Row(userKey, value, List.of(new Row.Entry(cf, engineKey, stored)));
    }
    byte[] v2Key = addV2Prefix(userKey);
    return new Row(
        v2Key,
        value,
        List.of(
            new Row.Entry(
                Cf.DEFAULT,
                KeyCodec.encode(v2Key, FIRST_VERSION),
                entries.valueForV2(stored, nowSeconds))));
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      cursor.close();
    }
  }
}
