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

  private static final int CF_OFFSET = 1;
  private static final int KEY_LENGTH_OFFSET = 2;
  private static final int VALUE_LENGTH_OFFSET = 4;
  private static final int VERSION_OFFSET = 6;
  private static final int KEY_OFFSET = 14;

  private final ByteBuffer bytes = ByteBuffer.allocateDirect(BYTES);
  private int end;

  static int sizeOf(byte[] key, CachedRow row) {
    return KEY_OFFSET + key.length + row.value().length;
  }

  /** The offset after the last row. */
  int end() {
    return end;
  }

  /** Adds a row for which there is room; returns its offset. */
  int add(Cf cf, byte[] key, CachedRow row) {
    int offset = end;
    byte[] value = row.value();
    bytes
        .put(offset, (byte) 0)
        .put(offset + CF_OFFSET, (byte) cf.ordinal())
        .putChar(offset + KEY_LENGTH_OFFSET, (char) key.length)
        .putChar(offset + VALUE_LENGTH_OFFSET, (char) value.length)
        .putLong(offset + VERSION_OFFSET, row.version())
        .put(offset + KEY_OFFSET, key)
        .put(offset + KEY_OFFSET + key.length, value);
    end += sizeOf(key, row);
    return offset;
  }

  boolean matches(int offset, Cf cf, byte[] key) {
    return bytes.get(offset + CF_OFFSET) == cf.ordinal() && Arrays.equals(key(offset), key);
  }

  /** Copies the row and sets its reference bit. Racing readers all write the same value. */
  CachedRow read(int offset) {
    if (!isReferenced(offset)) {
      bytes.put(offset, (byte) 1);
    }
    byte[] value = new byte[bytes.getChar(offset + VALUE_LENGTH_OFFSET)];
    bytes.get(offset + KEY_OFFSET + bytes.getChar(offset + KEY_LENGTH_OFFSET), value);
    return new CachedRow(bytes.getLong(offset + VERSION_OFFSET), value);
  }

  boolean isReferenced(int offset) {
    return bytes.get(offset) != 0;
  }

  long hash(int offset) {
    byte[] key = key(offset);
    return BytesHash.of(key);
  }

  int size(int offset) {
    return KEY_OFFSET
        + bytes.getChar(offset + KEY_LENGTH_OFFSET)
        + bytes.getChar(offset + VALUE_LENGTH_OFFSET);
  }

  /** Frees all space. The rows stay readable, and can be reinserted in their original order. */
  void rewind() {
    end = 0;
  }

  /** Reinserts a row from before the last {@link #rewind}, unreferenced. Returns its new offset. */
  int reinsert(int oldOffset) {
    int offset = end;
    end += size(oldOffset);
    byte[] row = new byte[end - offset];
    bytes.get(oldOffset, row).put(offset, row).put(offset, (byte) 0);
    return offset;
  }

  byte[] key(int offset) {
    byte[] key = new byte[bytes.getChar(offset + KEY_LENGTH_OFFSET)];
    bytes.get(offset + KEY_OFFSET, key);
    return key;
  }
}
