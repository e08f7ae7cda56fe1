package io.rutile.coprocessor.codec;

import io.rutile.base.codec.Numbers;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Keys of a table's rows and index entries:
 *
 * <pre>
 * t | table id (8) | _r | handle: a number (8), or the datums of the primary key's columns
 * t | table id (8) | _i | index id (8) | datums of the indexed columns | handle, if not unique
 * </pre>
 */
public final class TableKeys {
  /** The offset of the handle in a row key, and of the index ID in an index key. */
  public static final int PREFIX_BYTES = 1 + Long.BYTES + 2;

  public static final int INDEX_PREFIX_BYTES = PREFIX_BYTES + Long.BYTES;

  private static final int TABLE_BYTES = 1 + Long.BYTES;

  private TableKeys() {}

  /** The table ID of the key in {@code keys[from, to)}. */
  public static long tableId(byte[] keys, int from, int to) {
    if (to - from < TABLE_BYTES || keys[from] != 't') {
      throw Datums.invalid("record key expected, but got " + hex(keys, from, to));
    }
    return readComparableLong(keys, from + 1);
  }

  public static void checkRecord(byte[] keys, int from, int to) {
    check(keys, from, to, 'r', PREFIX_BYTES);
  }

  public static void checkIndex(byte[] keys, int from, int to) {
    check(keys, from, to, 'i', INDEX_PREFIX_BYTES);
  }

  private static void check(byte[] keys, int from, int to, char kind, int length) {
    if (to - from < PREFIX_BYTES || keys[from] != 't') {
      throw Datums.invalid("record or index key expected, but got " + hex(keys, from, to));
    }
    if (keys[from + TABLE_BYTES] != '_' || keys[from + TABLE_BYTES + 1] != kind) {
      throw Datums.invalid(
          "expected key sep type "
              + (kind == 'r' ? "5F72" : "5F69")
              + ", but got key "
              + hex(keys, from, to)
              + ")");
    }
    if (to - from < length) {
      throw Datums.invalid("the key " + hex(keys, from, to) + " is too short");
    }
  }

  /** The integer handle of a row key. */
  public static long handle(byte[] keys, int from, int to) {
    checkRecord(keys, from, to);
    if (to - from < PREFIX_BYTES + Long.BYTES) {
      throw Datums.invalid("the key " + hex(keys, from, to) + " does not have an integer handle");
    }
    return readComparableLong(keys, from + PREFIX_BYTES);
  }

  public static byte[] recordKey(long tableId, long handle) {
    byte[] key = Arrays.copyOf(recordPrefix(tableId), PREFIX_BYTES + Long.BYTES);
    Numbers.putLong(key, PREFIX_BYTES, handle ^ Long.MIN_VALUE);
    return key;
  }

  /** The prefix of a table's row keys. */
  public static byte[] recordPrefix(long tableId) {
    byte[] key = new byte[PREFIX_BYTES];
    key[0] = 't';
    Numbers.putLong(key, 1, tableId ^ Long.MIN_VALUE);
    key[TABLE_BYTES] = '_';
    key[TABLE_BYTES + 1] = 'r';
    return key;
  }

  /** The exclusive upper bound of a table's row keys. */
  public static byte[] recordPrefixEnd(long tableId) {
    byte[] key = recordPrefix(tableId);
    key[PREFIX_BYTES - 1]++;
    return key;
  }

  private static long readComparableLong(byte[] keys, int pos) {
    return Numbers.getLong(keys, pos) ^ Long.MIN_VALUE;
  }

  private static String hex(byte[] keys, int from, int to) {
    return HexFormat.of().withUpperCase().formatHex(keys, from, to);
  }
}
