package io.rutile.engine.rowcache;

import io.rutile.base.codec.storage.BytesHash;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * An off-heap page of consecutive rows. On the heap they would need headroom for the garbage
 * collector. A row is
 *
 * <pre>
 * referenced (1) | CF (1) | key bytes (2) | value bytes (2) | version (8) | key | value
 * </pre>
 *
 * <p>and is identified by its offset. Guarded by the lock of its {@link RowShard}.
 */
final class RowPage {
  static final int BYTES = 32 << 10;

  private static final int FAMILY = 1;
  private static final int KEY_LENGTH = 2;
  private static final int VALUE_LENGTH = 4;
  private static final int VERSION = 6;
  private static final int KEY = 14;

  private final ByteBuffer bytes = ByteBuffer.allocateDirect(BYTES);
  private int end;

  static int sizeOf(byte[] key, CachedRow row) {
    return KEY + key.length + row.value().length;
  }

  /** The offset after the last row. */
  int end() {
    return end;
  }

  /** Adds a row for which there is room; returns its offset. */
  int add(Cf cf, byte[] key, CachedRow row) {
    int at = end;
    byte[] value = row.value();
    bytes
        .put(at, (byte) 0)
        .put(at + FAMILY, (byte) cf.ordinal())
        .putChar(at + KEY_LENGTH, (char) key.length)
        .putChar(at + VALUE_LENGTH, (char) value.length)
        .putLong(at + VERSION, row.version())
        .put(at + KEY, key)
        .put(at + KEY + key.length, value);
    end += sizeOf(key, row);
    return at;
  }

  boolean matches(int at, Cf cf, byte[] key) {
    return bytes.get(at + FAMILY) == cf.ordinal() && Arrays.equals(key(at), key);
  }

  /** Copies the row and sets its reference bit. Racing readers all write the same value. */
  CachedRow read(int at) {
    if (!isReferenced(at)) {
      bytes.put(at, (byte) 1);
    }
    byte[] value = new byte[bytes.getChar(at + VALUE_LENGTH)];
    bytes.get(at + KEY + bytes.getChar(at + KEY_LENGTH), value);
    return new CachedRow(bytes.getLong(at + VERSION), value);
  }

  boolean isReferenced(int at) {
    return bytes.get(at) != 0;
  }

  long hash(int at) {
    byte[] key = key(at);
    return BytesHash.of(key);
  }

  int size(int at) {
    return KEY + bytes.getChar(at + KEY_LENGTH) + bytes.getChar(at + VALUE_LENGTH);
  }

  /** Frees all space. The rows stay readable, and can be reinserted in their original order. */
  void rewind() {
    end = 0;
  }

  /**
   * Reinserts a row from before the last {@link #rewind}, unreferenced, and returns its new offset.
   */
  int reinsert(int from) {
    int at = end;
    end += size(from);
    byte[] row = new byte[end - at];
    bytes.get(from, row).put(at, row).put(at, (byte) 0);
    return at;
  }

  byte[] key(int at) {
    byte[] key = new byte[bytes.getChar(at + KEY_LENGTH)];
    bytes.get(at + KEY, key);
    return key;
  }
}
