package io.rutile.coprocessor.scan;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.KeyRange;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.PlanException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Converts, validates and classifies a request's key ranges. Their bounds are user keys, and the
 * end is never unbounded.
 */
public final class TableRanges {
  private static final int TABLE_BYTES = 1 + Long.BYTES;

  private TableRanges() {}

  public static KeyRange fromProto(io.rutile.proto.coprocessor.KeyRange range) {
    return new KeyRange(range.getStart().toByteArray(), range.getEnd().toByteArray());
  }

  public static io.rutile.proto.coprocessor.KeyRange toProto(KeyRange range) {
    return io.rutile.proto.coprocessor.KeyRange.newBuilder()
        .setStart(UnsafeByteOperations.unsafeWrap(range.start()))
        .setEnd(UnsafeByteOperations.unsafeWrap(range.end()))
        .build();
  }

  /**
   * Throws if the range is empty or its bounds are not table keys.
   *
   * @param keyPrefix see {@link RowStore#keyPrefix}
   */
  public static void check(KeyRange range, int keyPrefix) {
    byte[] start = range.start();
    byte[] end = range.end();
    checkTable(start, keyPrefix);
    checkTable(end, keyPrefix);
    if (Arrays.compareUnsigned(start, end) >= 0) {
      throw new PlanException(
          "invalid data type: invalid range,range.start should be smaller than range.end, but got ["
              + HexFormat.of().formatHex(start)
              + ","
              + HexFormat.of().formatHex(end)
              + ")");
    }
  }

  private static void checkTable(byte[] key, int from) {
    if (key.length - from < TABLE_BYTES || key[from] != 't') {
      throw new EvalException(
          EvalException.UNKNOWN,
          "invalid data type: record key or index key expected, but got "
              + HexFormat.of().formatHex(key));
    }
  }

  /** Whether the range holds a single key: its end is its start followed by a zero byte. */
  public static boolean isPoint(KeyRange range) {
    byte[] start = range.start();
    byte[] end = range.end();
    return end.length == start.length + 1
        && end[start.length] == 0
        && Arrays.equals(start, 0, start.length, end, 0, start.length);
  }

  /**
   * Whether the range's end is the next key of the same length as its start. If all keys have that
   * length, the range holds only its start.
   */
  public static boolean isFixedLengthPoint(KeyRange range) {
    byte[] start = range.start();
    byte[] end = range.end();
    if (end.length != start.length) {
      return false;
    }
    int last = start.length - 1;
    while (last >= 0 && start[last] == -1) {
      last--;
    }
    if (last < 0 || end[last] != (byte) (start[last] + 1)) {
      return false;
    }
    for (int i = last + 1; i < end.length; i++) {
      if (end[i] != 0) {
        return false;
      }
    }
    return Arrays.equals(start, 0, last, end, 0, last);
  }
}
