package io.rutile.engine.rowcache;

import io.rutile.base.codec.BytesHash;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Rows one behind the other outside of the heap, which would keep room to spare beside them. A row
 * is
 *
 * <pre>
 * asked for lately (1) | family (1) | key bytes (2) | value bytes (2) | version (8) | key | value
 * </pre>
 *
 * <p>and is named by its offset. Guarded by the lock of its {@link RowShard}.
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

  /** Behind the last row. */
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

  boolean isOf(int at, Cf cf, byte[] key) {
    return bytes.get(at + FAMILY) == cf.ordinal() && Arrays.equals(key(at), key);
  }

  /** A copy of the row, which counts as asked for. Readers may race: they all write the same. */
  CachedRow read(int at) {
    if (!isAskedFor(at)) {
      bytes.put(at, (byte) 1);
    }
    byte[] value = new byte[bytes.getChar(at + VALUE_LENGTH)];
    bytes.get(at + KEY + bytes.getChar(at + KEY_LENGTH), value);
    return new CachedRow(bytes.getLong(at + VERSION), value);
  }

  boolean isAskedFor(int at) {
    return bytes.get(at) != 0;
  }

  long hash(int at) {
    byte[] key = key(at);
    return BytesHash.of(key);
  }

  int size(int at) {
    return KEY + bytes.getChar(at + KEY_LENGTH) + bytes.getChar(at + VALUE_LENGTH);
  }

  /** Gives all room free. The rows stay readable, and can be taken back in their order. */
  void rewind() {
    end = 0;
  }

  /** Adds a row of before the last {@link #rewind} as one that is new; returns its offset. */
  int takeBack(int from) {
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
