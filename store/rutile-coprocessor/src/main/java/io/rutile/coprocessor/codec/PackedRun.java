package io.rutile.coprocessor.codec;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.memory.OffHeap;
import io.rutile.coprocessor.type.DecimalCodec;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a run of off-heap v2 rows with the same layout, one column at a time. A first loop
 * locates the column's value in every row, and a second appends them all. Both loops avoid calls.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class PackedRun {
  /** Holds any packed decimal, which is shorter than its chunk form. */
  private final byte[] decimal = new byte[DecimalCodec.CHUNK_SIZE];

  private PackedRow.@Nullable Shape shape;
  private long[] rows = {};
  private int[] rowLengths = {};
  private int from;
  private int count;
  private long[] starts = {};
  private int[] lengths = {};

  /**
   * Opens the rows [first, end).
   *
   * @param common the layout that the rows share
   * @param addresses the addresses of the rows
   */
  public void open(PackedRow.Shape common, long[] addresses, int[] sizes, int first, int end) {
    shape = common;
    rows = addresses;
    rowLengths = sizes;
    from = first;
    count = end - first;
    if (starts.length < count) {
      starts = new long[count];
      lengths = new int[count];
    }
  }

  private void locate(int place) {
    PackedRow.Shape common = Objects.requireNonNull(shape);
    int ends = common.endsOffset();
    int values = common.valuesOffset();
    if (common.isBig()) {
      locateBig(place, ends, values);
      return;
    }
    int at = ends + place * Short.BYTES;
    // The first value starts at 0, so mask out the header bytes that precede its end offset.
    int before = place == 0 ? 0 : 0xffff;
    for (int i = 0; i < count; i++) {
      long row = rows[from + i];
      int start = OffHeap.getShort(row + at - Short.BYTES) & before;
      int end = OffHeap.getShort(row + at) & 0xffff;
      set(i, values, start, end);
    }
  }

  private void locateBig(int place, int ends, int values) {
    for (int i = 0; i < count; i++) {
      long at = rows[from + i] + ends + (long) place * Integer.BYTES;
      set(i, values, place == 0 ? 0 : OffHeap.getInt(at - Integer.BYTES), OffHeap.getInt(at));
    }
  }

  private void set(int i, int values, int start, int end) {
    if (start < 0 || start > end || end > rowLengths[from + i] - values) {
      throw PackedRow.corrupt("a value extends past the end of the row");
    }
    starts[i] = rows[from + i] + values + start;
    lengths[i] = end - start;
  }

  /** Appends each row's integer at this value index. */
  public void appendIntegers(int place, boolean unsigned, Column into) {
    locate(place);
    int first = open(into);
    long[] longs = into.longs();
    for (int i = 0; i < count; i++) {
      int length = lengths[i];
      if (!PackedValues.isNumber(0, length)) {
        throw PackedValues.notANumber(unsigned);
      }
      // More than 8 bytes of the row precede any value, so this read stays in bounds.
      long ending = OffHeap.getLong(starts[i] + length - Long.BYTES);
      int others = Long.SIZE - length * Byte.SIZE;
      longs[first + i] = unsigned ? ending >>> others : ending >> others;
    }
  }

  /** Appends each row's double at this value index. */
  public void appendDoubles(int place, Column into) {
    locate(place);
    int first = open(into);
    double[] doubles = into.doubles();
    boolean[] nulls = into.nulls();
    for (int i = 0; i < count; i++) {
      if (lengths[i] != Double.BYTES) {
        throw PackedValues.notADouble();
      }
      double value = Numbers.comparableToDouble(OffHeap.getBigEndianLong(starts[i]));
      doubles[first + i] = value;
      nulls[first + i] = Double.isNaN(value);
    }
  }

  /** Appends each row's decimal at this value index. */
  public void appendDecimals(int place, Column into) {
    locate(place);
    for (int i = 0; i < count; i++) {
      int length = Math.min(lengths[i], decimal.length);
      OffHeap.copyTo(starts[i], length, decimal, 0);
      into.appendDecimal(DecimalCodec.read(new ByteReader(decimal, 0, length)));
    }
  }

  /** Appends each row's bytes at this value index. */
  public void appendBytes(int place, Column into) {
    locate(place);
    into.appendBytes(starts, lengths, count);
  }

  private int open(Column into) {
    int first = into.size();
    into.resize(first + count);
    Arrays.fill(into.nulls(), first, first + count, false);
    return first;
  }
}
