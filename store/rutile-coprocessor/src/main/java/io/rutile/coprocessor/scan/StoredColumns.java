package io.rutile.coprocessor.scan;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.codec.PackedValues;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.vector.Column;
import io.rutile.txn.mvcc.RowBlock;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The locations of the values in a block of rows, by column. A column is decoded only when it is
 * needed, and only for the rows that have not been filtered out.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class StoredColumns {
  private static final byte UNSET = 0;
  private static final byte NULL = 1;

  /** A column value in row format v2, stored in the row's value. */
  private static final byte PACKED = 2;

  /** A datum in the row's value, or in its key. */
  private static final byte DATUM = 3;

  private static final byte KEY_DATUM = 4;

  /** The column's own default, a datum. */
  private static final byte DEFAULT = 5;

  /** An integer, stored in the start and end slots. */
  private static final byte NUMBER = 6;

  /** A string datum in the value or the key. The end slot holds its number of trimmed spaces. */
  private static final byte PADDED = 7;

  private static final byte KEY_PADDED = 8;

  /** The memory per value: its storage form, its bounds, and its index in the row's layout. */
  private static final int CELL_BYTES = 1 + 3 * Integer.BYTES;

  private final List<FieldType> types;
  private final byte[][] defaults;
  private RowBlock block = new RowBlock();
  private final boolean[] located;
  private @Nullable IntConsumer locator;
  private int capacity;
  private byte[] forms = {};
  private int[] starts = {};
  private int[] ends = {};

  /**
   * @param defaults each column's default as a datum, or empty if it has none
   */
  StoredColumns(List<FieldType> types, byte[][] defaults) {
    this.types = types;
    this.defaults = defaults;
    this.located = new boolean[types.size()];
  }

  /** Starts a new block, whose values the caller will locate. */
  void open(RowBlock rows) {
    open(rows, null);
    for (int column = 0; column < types.size(); column++) {
      Arrays.fill(forms, column * capacity, column * capacity + rows.size(), UNSET);
    }
  }

  /**
   * Starts a new block.
   *
   * @param columnLocator locates all values of a column on first use
   */
  void open(RowBlock rows, @Nullable IntConsumer columnLocator) {
    block = rows;
    locator = columnLocator;
    Arrays.fill(located, columnLocator == null);
    if (rows.size() > capacity) {
      int newCapacity = Math.max(rows.size(), capacity * 2);
      QueryMemory.current()
          .batch()
          .reserve((long) CELL_BYTES * types.size() * (newCapacity - capacity));
      capacity = newCapacity;
      forms = new byte[types.size() * capacity];
      starts = new int[types.size() * capacity];
      ends = new int[types.size() * capacity];
    }
  }

  private void ensureLocated(int column) {
    if (!located[column] && locator != null) {
      locator.accept(column);
      located[column] = true;
    }
  }

  public RowBlock block() {
    return block;
  }

  boolean isSet(int column, int row) {
    return forms[column * capacity + row] != UNSET;
  }

  /** Whether the datum that was found for the column is NULL. */
  boolean isNilDatum(int column, int row) {
    int cell = column * capacity + row;
    return (forms[cell] == DATUM && block.values()[starts[cell]] == Datums.NIL)
        || (forms[cell] == KEY_DATUM && block.keys()[starts[cell]] == Datums.NIL);
  }

  void setNull(int column, int row) {
    forms[column * capacity + row] = NULL;
  }

  void setDefault(int column, int row) {
    forms[column * capacity + row] = DEFAULT;
  }

  void setPacked(int column, int row, int start, int end) {
    set(PACKED, column, row, start, end);
  }

  void setDatum(int column, int row, int start, int end) {
    set(DATUM, column, row, start, end);
  }

  void setKeyDatum(int column, int row, int start, int end) {
    set(KEY_DATUM, column, row, start, end);
  }

  void setNumber(int column, int row, long value) {
    set(NUMBER, column, row, (int) (value >>> 32), (int) value);
  }

  /** Records the trailing spaces to restore to the column's string datum. */
  void pad(int column, int row, int spaces) {
    int cell = column * capacity + row;
    forms[cell] = forms[cell] == KEY_DATUM ? KEY_PADDED : PADDED;
    ends[cell] = spaces;
  }

  private void set(byte form, int column, int row, int start, int end) {
    int cell = column * capacity + row;
    forms[cell] = form;
    starts[cell] = start;
    ends[cell] = end;
  }

  /** Appends the column's values for the rows whose indexes are in {@code rows[0, count)}. */
  public void read(EvalContext context, int column, int[] rows, int count, Column target) {
    ensureLocated(column);
    FieldType type = types.get(column);
    switch (target.type()) {
      case INT -> readIntegers(context, type, column, rows, count, target);
      case REAL -> readReals(context, type, column, rows, count, target);
      default -> {
        for (int i = 0; i < count; i++) {
          read(context, type, column, column * capacity + rows[i], target);
        }
      }
    }
  }

  private void readIntegers(
      EvalContext context, FieldType type, int column, int[] rows, int count, Column target) {
    int first = target.size();
    target.resize(first + count);
    long[] longs = target.longs();
    boolean[] nulls = target.nulls();
    byte[] values = block.values();
    boolean unsigned = PackedValues.isUnsigned(type);
    for (int i = 0; i < count; i++) {
      int cell = column * capacity + rows[i];
      if (forms[cell] == PACKED && PackedValues.hasIntegerLength(starts[cell], ends[cell])) {
        longs[first + i] = PackedValues.readInteger(values, starts[cell], ends[cell], unsigned);
        nulls[first + i] = false;
      } else if (forms[cell] == NUMBER) {
        longs[first + i] = number(cell);
        nulls[first + i] = false;
      } else {
        target.resize(first + i);
        read(context, type, column, cell, target);
        target.resize(first + count);
      }
    }
  }

  private void readReals(
      EvalContext context, FieldType type, int column, int[] rows, int count, Column target) {
    int first = target.size();
    target.resize(first + count);
    double[] doubles = target.doubles();
    boolean[] nulls = target.nulls();
    byte[] values = block.values();
    boolean isDouble = type.tp() == MysqlType.DOUBLE;
    for (int i = 0; i < count; i++) {
      int cell = column * capacity + rows[i];
      if (forms[cell] == PACKED && isDouble && ends[cell] - starts[cell] == Double.BYTES) {
        double value = Numbers.comparableToDouble(Numbers.getLong(values, starts[cell]));
        doubles[first + i] = value;
        nulls[first + i] = Double.isNaN(value);
      } else {
        target.resize(first + i);
        read(context, type, column, cell, target);
        target.resize(first + count);
      }
    }
  }

  private void read(EvalContext context, FieldType type, int column, int cell, Column target) {
    switch (forms[cell]) {
      case PACKED ->
          PackedValues.read(context, type, block.values(), starts[cell], ends[cell], target);
      case NULL -> target.appendNull();
      case NUMBER -> target.appendLong(number(cell));
      case PADDED, KEY_PADDED -> target.appendBytes(padded(cell));
      default -> Datums.read(context, type, datum(column, cell), target);
    }
  }

  private long number(int cell) {
    return (long) starts[cell] << 32 | ends[cell] & 0xffff_ffffL;
  }

  private byte[] padded(int cell) {
    byte[] source = forms[cell] == KEY_PADDED ? block.keys() : block.values();
    Column text = Column.constant(EvalType.BYTES);
    Datums.readString(new ByteReader(source, starts[cell], source.length), text);
    byte[] trimmed = text.bytesAt(0);
    byte[] restored = Arrays.copyOf(trimmed, trimmed.length + ends[cell]);
    Arrays.fill(restored, trimmed.length, restored.length, (byte) ' ');
    return restored;
  }

  private ByteReader datum(int column, int cell) {
    return switch (forms[cell]) {
      case DATUM -> new ByteReader(block.values(), starts[cell], ends[cell]);
      case KEY_DATUM -> new ByteReader(block.keys(), starts[cell], ends[cell]);
      case DEFAULT -> new ByteReader(defaults[column]);
      default -> throw new IllegalStateException("column " + column + " was not requested");
    };
  }

  /**
   * Writes a column's value as a datum. A stored datum is copied as is, so a TIMESTAMP stays in UTC
   * and an integer keeps its encoding.
   */
  public void write(int column, int row, ByteWriter out) {
    ensureLocated(column);
    FieldType type = types.get(column);
    int cell = column * capacity + row;
    switch (forms[cell]) {
      case PACKED -> PackedValues.write(type, block.values(), starts[cell], ends[cell], out);
      case NULL -> out.writeByte(Datums.NIL);
      case NUMBER -> Datums.writeInteger(type, number(cell), out);
      case PADDED, KEY_PADDED -> Datums.writeString(padded(cell), out);
      default -> {
        ByteReader in = datum(column, cell);
        out.write(in.array(), in.position(), in.remaining());
      }
    }
  }
}
