package io.rutile.coprocessor.scan;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.PlanException;
import java.util.Arrays;
import java.util.HexFormat;

/** User keys from {@code start} up to, but without, {@code end}. Neither array is changed. */
public record KeyRange(byte[] start, byte[] end) {
  private static final int TABLE_BYTES = 1 + Long.BYTES;

  public static KeyRange of(io.rutile.proto.coprocessor.KeyRange range) {
    return new KeyRange(range.getStart().toByteArray(), range.getEnd().toByteArray());
  }

  public io.rutile.proto.coprocessor.KeyRange toProto() {
    return io.rutile.proto.coprocessor.KeyRange.newBuilder()
        .setStart(UnsafeByteOperations.unsafeWrap(start))
        .setEnd(UnsafeByteOperations.unsafeWrap(end))
        .build();
  }

  /**
   * Refuses a range that is empty or not within tables.
   *
   * @param keyPrefix see {@link RowStore#keyPrefix}
   */
  public void check(int keyPrefix) {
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

  /** Whether {@code start} followed by a zero byte is the end, so that it is the only key. */
  public boolean isOneKey() {
    return end.length == start.length + 1
        && end[start.length] == 0
        && Arrays.equals(start, 0, start.length, end, 0, start.length);
  }

  /**
   * Whether {@code end} is the next key of the same length, so that {@code start} is the only key
   * if all have one length.
   */
  public boolean isOneOfItsLength() {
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
