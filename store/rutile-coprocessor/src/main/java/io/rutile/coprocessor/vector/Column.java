package io.rutile.coprocessor.vector;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.base.memory.OffHeap;
import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Json;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The values of one type for many rows, in primitive arrays. Rows are appended, then read. {@link
 * #clear} resets the column for the next batch and keeps its arrays.
 *
 * <p>A constant column has one value for all rows. The per-row accessors work on both kinds. Hot
 * loops check {@link #isConstant} and use the arrays directly.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class Column {
  private static final int INITIAL_CAPACITY = Threshold.of(32);
  private static final int INITIAL_BYTES = Threshold.of(256);

  /** The approximate memory of a typical decimal, including the reference to it. */
  private static final int DECIMAL_BYTES = 64;

  private final EvalType type;
  private final MemoryAccount memory;

  /** -1 for a regular column and 0 for a constant, so that {@code row & rowMask} indexes both. */
  private final int rowMask;

  private int size;

  /** The number of rows over which a constant's value is repeated, see {@link #broadcast}. */
  private int broadcastRows;

  private boolean[] nulls;
  private long[] longs = {};
  private double[] doubles = {};
  private Decimal[] decimals = {};
  private byte[] bytes = {};
  private int[] ends = {};

  /** The bytes reserved so far, excluding the small initial arrays. */
  private long reservedBytes;

  private Column(EvalType type, int capacity, boolean constant, MemoryAccount memory) {
    this.type = type;
    this.memory = memory;
    this.rowMask = constant ? 0 : -1;
    this.nulls = new boolean[capacity];
    if (type.hasLongs()) {
      longs = new long[capacity];
    }
    if (type.hasBytes()) {
      bytes = new byte[constant ? 16 : INITIAL_BYTES];
      ends = new int[capacity + 1];
    }
    if (type == EvalType.REAL) {
      doubles = new double[capacity];
    }
    if (type == EvalType.DECIMAL) {
      decimals = new Decimal[capacity];
    }
  }

  /** A column for the rows of one batch; see {@link QueryMemory#batch}. */
  public static Column of(EvalType type) {
    return new Column(type, INITIAL_CAPACITY, false, QueryMemory.current().batch());
  }

  /** A column that collects values of many batches; see {@link QueryMemory#retained}. */
  public static Column retained(EvalType type) {
    return new Column(type, INITIAL_CAPACITY, false, QueryMemory.current().retained());
  }

  /** A constant column. The caller appends its single value. */
  public static Column constant(EvalType type) {
    return new Column(type, 1, true, QueryMemory.current().batch());
  }

  public EvalType type() {
    return type;
  }

  public boolean isConstant() {
    return rowMask == 0;
  }

  /** The number of appended values; 1 for a constant. */
  public int size() {
    return size;
  }

  public void clear() {
    size = 0;
    broadcastRows = 0;
  }

  /**
   * Repeats a constant's value across the null and numeric arrays, so that loops can index them by
   * row. Does nothing for other columns.
   */
  public void broadcast(int rows) {
    if (!isConstant() || broadcastRows >= rows) {
      return;
    }
    if (nulls.length < rows) {
      grow(rows);
    }
    Arrays.fill(nulls, 1, rows, nulls[0]);
    if (type.hasLongs()) {
      Arrays.fill(longs, 1, rows, longs[0]);
    }
    if (type == EvalType.REAL) {
      Arrays.fill(doubles, 1, rows, doubles[0]);
    }
    if (type == EvalType.DECIMAL) {
      Arrays.fill(decimals, 1, rows, decimals[0]);
    }
    broadcastRows = rows;
  }

  /** Releases the memory of a column that is dropped before its request ends. */
  public void free() {
    memory.release(reservedBytes);
    reservedBytes = 0;
  }

  /** The total length of the values, or 0 if the type is not stored as bytes. */
  public int valueBytes() {
    return ends.length == 0 ? 0 : ends[size];
  }

  /** The length of the longest value, or 0 if the type is not stored as bytes. */
  public int maxValueLength() {
    int longest = 0;
    for (int row = 0; ends.length > 0 && row < size; row++) {
      longest = Math.max(longest, ends[row + 1] - ends[row]);
    }
    return longest;
  }

  public boolean isNull(int row) {
    return nulls[row & rowMask];
  }

  /** For INT, DATETIME, DURATION, ENUM and SET. Like all value accessors, undefined for NULL. */
  public long longAt(int row) {
    return longs[row & rowMask];
  }

  public double doubleAt(int row) {
    return doubles[row & rowMask];
  }

  public Decimal decimalAt(int row) {
    return decimals[row & rowMask];
  }

  /** Where the row's bytes begin in {@link #bytes()}. */
  public int startAt(int row) {
    return ends[row & rowMask];
  }

  /** Where the row's bytes end in {@link #bytes()}. */
  public int endAt(int row) {
    return ends[(row & rowMask) + 1];
  }

  /** A view of the row's document, without a copy. */
  public Json jsonAt(int row) {
    return Json.of(bytes, startAt(row), endAt(row));
  }

  /** A copy of the row's bytes. */
  public byte[] bytesAt(int row) {
    return Arrays.copyOfRange(bytes, startAt(row), endAt(row));
  }

  /** The concatenated bytes of all rows. Valid until the next value is appended. */
  public byte[] bytes() {
    return bytes;
  }

  /**
   * The backing arrays, for vectorized loops; at least {@link #size} long. Call {@link #broadcast}
   * first.
   */
  public boolean[] nulls() {
    return nulls;
  }

  public long[] longs() {
    return longs;
  }

  public double[] doubles() {
    return doubles;
  }

  /** Undefined where the row is NULL. */
  public @Nullable Decimal[] decimals() {
    return decimals;
  }

  /**
   * Sets the size to {@code rows}. The caller then writes the values into {@link #nulls} and {@link
   * #longs}, {@link #doubles} or {@link #decimals}. Not for constants.
   */
  public void resize(int rows) {
    if (rows > nulls.length) {
      // Grow geometrically, because a scan that reads through an iterator adds one row at a time.
      grow(Math.max(rows, 2 * nulls.length));
    }
    size = rows;
  }

  public void appendNull() {
    int row = addRow();
    nulls[row] = true;
    if (type.hasBytes()) {
      ends[row + 1] = ends[row];
    }
  }

  public void appendLong(long value) {
    int row = addRow();
    nulls[row] = false;
    longs[row] = value;
  }

  public void appendBoolean(boolean value) {
    appendLong(value ? 1 : 0);
  }

  public void appendDouble(double value) {
    int row = addRow();
    nulls[row] = false;
    doubles[row] = value;
  }

  public void appendDecimal(Decimal value) {
    int row = addRow();
    nulls[row] = false;
    decimals[row] = value;
  }

  public void appendBytes(byte[] value) {
    appendBytes(value, 0, value.length);
  }

  /** Appends {@code source[from, to)} as one value. */
  public void appendBytes(byte[] source, int from, int to) {
    int row = addRow();
    nulls[row] = false;
    int start = ends[row];
    int length = to - from;
    reserveBytes(start, length);
    System.arraycopy(source, from, bytes, start, length);
    ends[row + 1] = start + length;
  }

  /** Appends the off-heap values at the first {@code count} addresses. */
  public void appendBytes(long[] addresses, int[] lengths, int count) {
    int first = size;
    resize(first + count);
    Arrays.fill(nulls, first, size, false);
    int end = ends[first];
    long sum = 0;
    for (int i = 0; i < count; i++) {
      sum += lengths[i];
    }
    reserveBytes(end, sum);
    for (int i = 0; i < count; i++) {
      OffHeap.copyTo(addresses[i], lengths[i], bytes, end);
      end += lengths[i];
      ends[first + i + 1] = end;
    }
  }

  /** Appends an ENUM or SET value, given its number and its name. */
  public void appendNamed(long value, byte[] name) {
    appendBytes(name);
    longs[size - 1] = value;
  }

  /** Appends a row's value, or NULL, from another column of the same type. */
  public void appendFrom(Column other, int row) {
    if (other.isNull(row)) {
      appendNull();
      return;
    }
    switch (type) {
      case INT, DATETIME, DURATION -> appendLong(other.longAt(row));
      case REAL -> appendDouble(other.doubleAt(row));
      case DECIMAL -> appendDecimal(other.decimalAt(row));
      case BYTES, JSON, VECTOR -> appendBytes(other.bytes, other.startAt(row), other.endAt(row));
      case ENUM, SET -> {
        appendBytes(other.bytes, other.startAt(row), other.endAt(row));
        longs[size - 1] = other.longAt(row);
      }
    }
  }

  /**
   * Keeps only the rows at the ascending indexes {@code rows[0, count)}. A no-op for a constant.
   */
  public void retainRows(int[] rows, int count) {
    if (isConstant()) {
      return;
    }
    for (int to = 0; to < count; to++) {
      int from = rows[to];
      nulls[to] = nulls[from];
      if (longs.length > 0) {
        longs[to] = longs[from];
      }
      if (doubles.length > 0) {
        doubles[to] = doubles[from];
      }
      if (decimals.length > 0) {
        decimals[to] = decimals[from];
      }
      if (ends.length > 0) {
        int length = ends[from + 1] - ends[from];
        System.arraycopy(bytes, ends[from], bytes, ends[to], length);
        ends[to + 1] = ends[to] + length;
      }
    }
    size = count;
  }

  /**
   * Returns a new retained column with the first {@code count} of the given rows, which may be in
   * any order, and frees this column.
   */
  public Column compact(int[] rows, int count) {
    Column compacted = retained(type);
    for (int i = 0; i < count; i++) {
      compacted.appendFrom(this, rows[i]);
    }
    free();
    return compacted;
  }

  private int addRow() {
    if (isConstant() && size > 0) {
      throw new IllegalStateException("cannot append a second value to a constant column");
    }
    if (size == nulls.length) {
      grow(size * 2);
    }
    return size++;
  }

  private void grow(int capacity) {
    long rowBytes =
        1L
            + (type.hasLongs() || type == EvalType.REAL ? Long.BYTES : 0)
            + (type == EvalType.DECIMAL ? DECIMAL_BYTES : 0)
            + (type.hasBytes() ? Integer.BYTES : 0);
    long additionalBytes = rowBytes * (capacity - nulls.length);
    memory.reserve(additionalBytes);
    reservedBytes += additionalBytes;
    nulls = Arrays.copyOf(nulls, capacity);
    if (longs.length > 0) {
      longs = Arrays.copyOf(longs, capacity);
    }
    if (doubles.length > 0) {
      doubles = Arrays.copyOf(doubles, capacity);
    }
    if (decimals.length > 0) {
      decimals = Arrays.copyOf(decimals, capacity);
    }
    if (ends.length > 0) {
      ends = Arrays.copyOf(ends, capacity + 1);
    }
  }

  private void reserveBytes(int start, long length) {
    int capacity = bytes.length;
    if (start + length <= capacity) {
      return;
    }
    if (isConstant()) {
      // Not reserved, because the value is already accounted for in the plan or a row.
      bytes = new byte[(int) length];
    } else {
      bytes = memory.ensureCapacity(bytes, start + length);
      reservedBytes += bytes.length - capacity;
    }
  }
}
