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
  private final byte[] decimalBuffer = new byte[DecimalCodec.CHUNK_SIZE];

  private PackedRow.@Nullable Layout layout;
  private long[] rows = {};
  private int[] rowLengths = {};
  private int from;
  private int count;
  private long[] starts = {};
  private int[] lengths = {};

  /** Opens the rows at {@code addresses[first, end)}, which all have the given layout. */
  public void open(PackedRow.Layout rowLayout, long[] addresses, int[] sizes, int first, int end) {
    layout = rowLayout;
    rows = addresses;
    rowLengths = sizes;
    from = first;
    count = end - first;
    if (starts.length < count) {
      starts = new long[count];
      lengths = new int[count];
    }
  }

  private void locate(int valueIndex) {
    PackedRow.Layout rowLayout = Objects.requireNonNull(layout);
    int endsOffset = rowLayout.endsOffset();
    int valuesOffset = rowLayout.valuesOffset();
    if (rowLayout.isBig()) {
      locateBig(valueIndex, endsOffset, valuesOffset);
      return;
    }
    int pos = endsOffset + valueIndex * Short.BYTES;
    // The first value starts at 0, so mask out the header bytes that precede its end offset.
    int startMask = valueIndex == 0 ? 0 : 0xffff;
    for (int i = 0; i < count; i++) {
      long row = rows[from + i];
      int start = OffHeap.getShort(row + pos - Short.BYTES) & startMask;
      int end = OffHeap.getShort(row + pos) & 0xffff;
      setBounds(i, valuesOffset, start, end);
    }
  }

  private void locateBig(int valueIndex, int endsOffset, int valuesOffset) {
    for (int i = 0; i < count; i++) {
      long pos = rows[from + i] + endsOffset + (long) valueIndex * Integer.BYTES;
      setBounds(
          i,
          valuesOffset,
          valueIndex == 0 ? 0 : OffHeap.getInt(pos - Integer.BYTES),
          OffHeap.getInt(pos));
    }
  }

  private void setBounds(int i, int valuesOffset, int start, int end) {
    if (start < 0 || start > end || end > rowLengths[from + i] - valuesOffset) {
      throw PackedRow.corrupt("a value extends past the end of the row");
    }
    starts[i] = rows[from + i] + valuesOffset + start;
    lengths[i] = end - start;
  }

  /** Appends each row's integer at this value index. */
  public void appendIntegers(int valueIndex, boolean unsigned, Column column) {
    locate(valueIndex);
    int first = open(column);
    long[] longs = column.longs();
    for (int i = 0; i < count; i++) {
      int length = lengths[i];
      if (!PackedValues.hasIntegerLength(0, length)) {
        throw PackedValues.invalidInteger(unsigned);
      }
      // More than 8 bytes of the row precede any value, so this read stays in bounds.
      long lastWord = OffHeap.getLong(starts[i] + length - Long.BYTES);
      int unusedBits = Long.SIZE - length * Byte.SIZE;
      longs[first + i] = unsigned ? lastWord >>> unusedBits : lastWord >> unusedBits;
    }
  }

  /** Appends each row's double at this value index. */
  public void appendDoubles(int valueIndex, Column column) {
    locate(valueIndex);
    int first = open(column);
    double[] doubles = column.doubles();
    boolean[] nulls = column.nulls();
    for (int i = 0; i < count; i++) {
      if (lengths[i] != Double.BYTES) {
        throw PackedValues.invalidDouble();
      }
      double value = Numbers.comparableToDouble(OffHeap.getBigEndianLong(starts[i]));
      doubles[first + i] = value;
      nulls[first + i] = Double.isNaN(value);
    }
  }

  /** Appends each row's decimal at this value index. */
  public void appendDecimals(int valueIndex, Column column) {
    locate(valueIndex);
    for (int i = 0; i < count; i++) {
      int length = Math.min(lengths[i], decimalBuffer.length);
      OffHeap.copyTo(starts[i], length, decimalBuffer, 0);
      column.appendDecimal(DecimalCodec.read(new ByteReader(decimalBuffer, 0, length)));
    }
  }

  /** Appends each row's bytes at this value index. */
  public void appendBytes(int valueIndex, Column column) {
    locate(valueIndex);
    column.appendBytes(starts, lengths, count);
  }

  private int open(Column column) {
    int first = column.size();
    column.resize(first + count);
    Arrays.fill(column.nulls(), first, first + count, false);
    return first;
  }
}
