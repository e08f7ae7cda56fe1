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
 * needed, and only for the rows that remain.
 *
 * <p>Owned by: the thread that runs the request.
 */
public final class StoredColumns {
  private static final byte UNSET = 0;
  private static final byte NULL = 1;

  /** A packed value in the row's value. */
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

  /** The memory per value: its form, its bounds, and its index in the row's layout. */
  private static final int CELL_BYTES = 1 + 3 * Integer.BYTES;

  private final List<FieldType> types;
  private final byte[][] defaults;
  private RowBlock block = new RowBlock();
  private final boolean[] found;
  private @Nullable IntConsumer finder;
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
    this.found = new boolean[types.size()];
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
   * @param byColumn locates all values of a column on first use
   */
  void open(RowBlock rows, @Nullable IntConsumer byColumn) {
    block = rows;
    finder = byColumn;
    Arrays.fill(found, byColumn == null);
    if (rows.size() > capacity) {
      int grown = Math.max(rows.size(), capacity * 2);
      QueryMemory.current().batch().reserve((long) CELL_BYTES * types.size() * (grown - capacity));
      capacity = grown;
      forms = new byte[types.size() * capacity];
      starts = new int[types.size() * capacity];
      ends = new int[types.size() * capacity];
    }
  }

  private void find(int column) {
    if (!found[column] && finder != null) {
      finder.accept(column);
      found[column] = true;
    }
  }

  /** The current block. */
  public RowBlock block() {
    return block;
  }

  boolean isSet(int column, int row) {
    return forms[column * capacity + row] != UNSET;
  }

  /** Whether the datum that was found for the column is NULL. */
  boolean isNilDatum(int column, int row) {
    int at = column * capacity + row;
    return (forms[at] == DATUM && block.values()[starts[at]] == Datums.NIL)
        || (forms[at] == KEY_DATUM && block.keys()[starts[at]] == Datums.NIL);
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
    int at = column * capacity + row;
    forms[at] = forms[at] == KEY_DATUM ? KEY_PADDED : PADDED;
    ends[at] = spaces;
  }

  private void set(byte form, int column, int row, int start, int end) {
    int at = column * capacity + row;
    forms[at] = form;
    starts[at] = start;
    ends[at] = end;
  }

  /**
   * Appends the column's values for these rows.
   *
   * @param rows the row indexes; only the first {@code count} are used
   */
  public void read(EvalContext context, int column, int[] rows, int count, Column into) {
    find(column);
    FieldType type = types.get(column);
    switch (into.type()) {
      case INT -> readIntegers(context, type, column, rows, count, into);
      case REAL -> readReals(context, type, column, rows, count, into);
      default -> {
        for (int i = 0; i < count; i++) {
          read(context, type, column, column * capacity + rows[i], into);
        }
      }
    }
  }

  private void readIntegers(
      EvalContext context, FieldType type, int column, int[] rows, int count, Column into) {
    int first = into.size();
    into.resize(first + count);
    long[] longs = into.longs();
    boolean[] nulls = into.nulls();
    byte[] values = block.values();
    boolean unsigned = PackedValues.isUnsigned(type);
    for (int i = 0; i < count; i++) {
      int at = column * capacity + rows[i];
      if (forms[at] == PACKED && PackedValues.isNumber(starts[at], ends[at])) {
        longs[first + i] = PackedValues.number(values, starts[at], ends[at], unsigned);
        nulls[first + i] = false;
      } else if (forms[at] == NUMBER) {
        longs[first + i] = number(at);
        nulls[first + i] = false;
      } else {
        into.resize(first + i);
        read(context, type, column, at, into);
        into.resize(first + count);
      }
    }
  }

  private void readReals(
      EvalContext context, FieldType type, int column, int[] rows, int count, Column into) {
    int first = into.size();
    into.resize(first + count);
    double[] doubles = into.doubles();
    boolean[] nulls = into.nulls();
    byte[] values = block.values();
    boolean isDouble = type.tp() == MysqlType.DOUBLE;
    for (int i = 0; i < count; i++) {
      int at = column * capacity + rows[i];
      if (forms[at] == PACKED && isDouble && ends[at] - starts[at] == Double.BYTES) {
        double value = Numbers.comparableToDouble(Numbers.getLong(values, starts[at]));
        doubles[first + i] = value;
        nulls[first + i] = Double.isNaN(value);
      } else {
        into.resize(first + i);
        read(context, type, column, at, into);
        into.resize(first + count);
      }
    }
  }

  private void read(EvalContext context, FieldType type, int column, int at, Column into) {
    switch (forms[at]) {
      case PACKED -> PackedValues.read(context, type, block.values(), starts[at], ends[at], into);
      case NULL -> into.appendNull();
      case NUMBER -> into.appendLong(number(at));
      case PADDED, KEY_PADDED -> into.appendBytes(padded(at));
      default -> Datums.read(context, type, datum(column, at), into);
    }
  }

  private long number(int at) {
    return (long) starts[at] << 32 | ends[at] & 0xffff_ffffL;
  }

  private byte[] padded(int at) {
    byte[] source = forms[at] == KEY_PADDED ? block.keys() : block.values();
    Column text = Column.constant(EvalType.BYTES);
    Datums.readString(new ByteReader(source, starts[at], source.length), text);
    byte[] cut = text.bytesAt(0);
    byte[] whole = Arrays.copyOf(cut, cut.length + ends[at]);
    Arrays.fill(whole, cut.length, whole.length, (byte) ' ');
    return whole;
  }

  private ByteReader datum(int column, int at) {
    return switch (forms[at]) {
      case DATUM -> new ByteReader(block.values(), starts[at], ends[at]);
      case KEY_DATUM -> new ByteReader(block.keys(), starts[at], ends[at]);
      case DEFAULT -> new ByteReader(defaults[column]);
      default -> throw new IllegalStateException("column " + column + " was not requested");
    };
  }

  /**
   * Writes a column's value as a datum. A stored datum is copied as is, so a TIMESTAMP stays in UTC
   * and an integer keeps its encoding.
   */
  public void write(int column, int row, ByteWriter out) {
    find(column);
    FieldType type = types.get(column);
    int at = column * capacity + row;
    switch (forms[at]) {
      case PACKED -> PackedValues.write(type, block.values(), starts[at], ends[at], out);
      case NULL -> out.writeByte(Datums.NIL);
      case NUMBER -> Datums.writeInteger(type, number(at), out);
      case PADDED, KEY_PADDED -> Datums.writeString(padded(at), out);
      default -> {
        ByteReader in = datum(column, at);
        out.write(in.array(), in.position(), in.remaining());
      }
    }
  }
}
