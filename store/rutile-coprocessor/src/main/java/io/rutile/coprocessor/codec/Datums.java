package io.rutile.coprocessor.codec;

import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.type.DecimalCodec;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import java.nio.charset.StandardCharsets;

/**
 * The datum encoding: a flag byte for the type, then the value. It is used in keys, in row format
 * v1, and in responses with the default encoding. Numbers and strings have a memcomparable form,
 * for keys, and a compact one.
 *
 * <p>Corrupt datums throw {@link io.rutile.base.error.CorruptionException} or {@link
 * EvalException}.
 */
public final class Datums {
  public static final int NIL = 0;
  static final int BYTES = 1;
  static final int COMPACT_BYTES = 2;
  static final int INT = 3;
  static final int UINT = 4;
  static final int FLOAT = 5;
  static final int DECIMAL = 6;
  static final int DURATION = 7;
  static final int VAR_INT = 8;
  static final int VAR_UINT = 9;
  static final int JSON = 10;
  static final int VECTOR = 20;

  private static final int JSON_OBJECT = 1;
  private static final int JSON_ARRAY = 3;
  private static final int JSON_LITERAL = 4;
  private static final int JSON_LONG = 9;
  private static final int JSON_ULONG = 10;
  private static final int JSON_DOUBLE = 11;
  private static final int JSON_STRING = 12;
  private static final int JSON_OPAQUE = 13;
  private static final int JSON_DATE = 14;
  private static final int JSON_DATETIME = 15;
  private static final int JSON_TIMESTAMP = 16;
  private static final int JSON_DURATION = 17;

  private Datums() {}

  /** Skips the next datum. */
  public static void skip(ByteReader in) {
    int flag = in.readUnsignedByte();
    switch (flag) {
      case NIL -> {}
      case INT, UINT, FLOAT, DURATION -> in.skip(Long.BYTES);
      case BYTES -> in.skipMemComparable();
      case COMPACT_BYTES -> in.skip(in.readCompactLength());
      case VAR_INT, VAR_UINT -> in.readVarint();
      case DECIMAL -> in.skip(DecimalCodec.packedLength(in));
      case JSON -> in.skip(jsonLength(in));
      case VECTOR -> in.skip(vectorLength(in));
      default -> throw invalid("unsupported data type `" + flag + "`");
    }
  }

  private static int vectorLength(ByteReader in) {
    long dimensions = Integer.toUnsignedLong(Integer.reverseBytes(peekReader(in).readInt()));
    return (int) Math.min(Integer.MAX_VALUE, Integer.BYTES + dimensions * Float.BYTES);
  }

  /** The length of the next JSON document, including its type byte. */
  private static int jsonLength(ByteReader in) {
    ByteReader peek = peekReader(in);
    int from = peek.position();
    int type = peek.readUnsignedByte();
    switch (type) {
      case JSON_OBJECT, JSON_ARRAY -> {
        peek.readInt();
        long size = Integer.toUnsignedLong(Integer.reverseBytes(peek.readInt()));
        return (int) Math.min(Integer.MAX_VALUE, 1 + size);
      }
      case JSON_LITERAL -> peek.skip(1);
      case JSON_LONG, JSON_ULONG, JSON_DOUBLE, JSON_DATE, JSON_DATETIME, JSON_TIMESTAMP ->
          peek.skip(Long.BYTES);
      case JSON_DURATION -> peek.skip(Long.BYTES + Integer.BYTES);
      case JSON_STRING, JSON_OPAQUE -> {
        peek.skip(type == JSON_OPAQUE ? 1 : 0);
        long length = peek.readVarint();
        peek.skip(Math.clamp(length, -1, Integer.MAX_VALUE));
      }
      default -> throw invalid("unsupported JSON type " + type);
    }
    return peek.position() - from;
  }

  private static ByteReader peekReader(ByteReader in) {
    return new ByteReader(in.array(), in.position(), in.position() + in.remaining());
  }

  /** Decodes the next datum and appends it to the column. */
  public static void read(EvalContext context, FieldType type, ByteReader in, Column column) {
    int flag = in.readUnsignedByte();
    if (flag == NIL) {
      column.appendNull();
      return;
    }
    switch (column.type()) {
      case INT -> column.appendLong(readInteger(flag, in));
      case REAL -> appendReal(type, in.readComparableDouble(), column, flag);
      case DECIMAL -> {
        checkFlag(flag == DECIMAL, flag, "Decimal");
        column.appendDecimal(DecimalCodec.read(in));
      }
      case BYTES -> readBytes(flag, in, column);
      case DATETIME -> {
        checkFlag(flag == UINT || flag == VAR_UINT, flag, "DateTime");
        appendTime(context, type, flag == UINT ? in.readLong() : in.readVarint(), column);
      }
      case DURATION -> {
        checkFlag(flag == DURATION || flag == VAR_INT, flag, "Duration");
        appendDuration(
            type, flag == VAR_INT ? in.readSignedVarint() : in.readComparableLong(), column);
      }
      case JSON, VECTOR -> readDocument(flag, in, column);
      case ENUM -> appendEnum(type, readEnumNumber(flag, in), column);
      case SET -> throw invalid("Unsupported type: Set");
    }
  }

  private static long readInteger(int flag, ByteReader in) {
    return switch (flag) {
      case INT -> in.readComparableLong();
      case UINT -> in.readLong();
      case VAR_INT -> in.readSignedVarint();
      case VAR_UINT -> in.readVarint();
      default -> throw unsupported(flag, "Int");
    };
  }

  private static void appendReal(FieldType type, double value, Column column, int flag) {
    checkFlag(flag == FLOAT, flag, "Real");
    appendReal(type, value, column);
  }

  /** NaN becomes NULL, and a FLOAT is rounded to single precision. */
  static void appendReal(FieldType type, double value, Column column) {
    if (Double.isNaN(value)) {
      column.appendNull();
    } else {
      column.appendDouble(type.tp() == MysqlType.FLOAT ? (float) value : value);
    }
  }

  /** Decodes the next datum as a string and appends it to the column. */
  public static void readString(ByteReader in, Column column) {
    readBytes(in.readUnsignedByte(), in, column);
  }

  private static void readBytes(int flag, ByteReader in, Column column) {
    if (flag == BYTES) {
      column.appendBytes(in.readMemComparable());
      return;
    }
    checkFlag(flag == COMPACT_BYTES, flag, "Bytes");
    int length = in.readCompactLength();
    int from = in.position();
    in.skip(length);
    column.appendBytes(in.array(), from, from + length);
  }

  private static void readDocument(int flag, ByteReader in, Column column) {
    checkFlag(flag == JSON || flag == VECTOR, flag, column.type().toString());
    int from = in.position();
    in.skip(flag == JSON ? jsonLength(in) : vectorLength(in));
    column.appendBytes(in.array(), from, in.position());
  }

  static void appendTime(EvalContext context, FieldType type, long packed, Column column) {
    long time = Times.fromPacked(context, packed, type.tp(), type.decimal());
    if (time == Times.INVALID) {
      throw invalid("Failed to decode datum payload as datetime");
    }
    column.appendLong(time);
  }

  static void appendDuration(FieldType type, long nanos, Column column) {
    long duration = Durations.ofNanos(nanos, type.decimal());
    if (duration == Durations.INVALID) {
      throw invalid("Failed to decode datum payload as duration");
    }
    column.appendLong(duration);
  }

  private static long readEnumNumber(int flag, ByteReader in) {
    return switch (flag) {
      case UINT -> in.readLong();
      case VAR_UINT -> in.readVarint();
      case COMPACT_BYTES -> {
        in.readCompactLength();
        yield in.readVarint();
      }
      default -> throw unsupported(flag, "Enum");
    };
  }

  /** Appends an ENUM's number and name. The name is empty if the number is out of range. */
  public static void appendEnum(FieldType type, long number, Column column) {
    boolean inRange = number > 0 && number <= type.elems().size();
    String name = inRange ? type.elems().get((int) number - 1) : "";
    column.appendNamed(number, name.getBytes(StandardCharsets.UTF_8));
  }

  /** Writes a column's value in the default response encoding. */
  public static void write(
      EvalContext context, FieldType type, Column column, int row, ByteWriter out) {
    if (column.isNull(row)) {
      out.writeByte(NIL);
      return;
    }
    switch (column.type()) {
      case INT -> writeInteger(type, column.longAt(row), out);
      case REAL -> out.writeByte(FLOAT).writeComparableDouble(column.doubleAt(row));
      case DECIMAL -> DecimalCodec.write(column.decimalAt(row), out.writeByte(DECIMAL));
      case BYTES -> {
        int length = column.endAt(row) - column.startAt(row);
        out.writeByte(COMPACT_BYTES).writeSignedVarint(length);
        out.write(column.bytes(), column.startAt(row), length);
      }
      case DATETIME -> {
        long packed = Times.toPacked(context, column.longAt(row));
        if (packed == Times.INVALID) {
          throw EvalException.incorrectTime(Times.toText(column.longAt(row)));
        }
        out.writeByte(UINT).writeLong(packed);
      }
      case DURATION ->
          out.writeByte(DURATION).writeComparableLong(Durations.nanos(column.longAt(row)));
      case JSON -> writeDocument(JSON, column, row, out);
      case VECTOR -> writeDocument(VECTOR, column, row, out);
      case ENUM -> out.writeByte(UINT).writeLong(column.longAt(row));
      case SET -> throw invalid("Unsupported type: Set");
    }
  }

  /** Re-encodes the reader's datum as in row format v1, with integers and durations as varints. */
  public static void writeCompact(ByteReader in, ByteWriter out) {
    int start = in.position();
    int flag = in.readUnsignedByte();
    switch (flag) {
      case INT, DURATION -> out.writeByte(VAR_INT).writeSignedVarint(in.readComparableLong());
      case UINT -> out.writeByte(VAR_UINT).writeVarint(in.readLong());
      default -> out.write(in.array(), start, in.remaining() + 1);
    }
  }

  public static void writeString(byte[] value, ByteWriter out) {
    out.writeByte(COMPACT_BYTES).writeCompactBytes(value);
  }

  /** Writes an integer in memcomparable form. */
  public static void writeInteger(FieldType type, long value, ByteWriter out) {
    if (type.isUnsigned()) {
      out.writeByte(UINT).writeLong(value);
    } else {
      out.writeByte(INT).writeComparableLong(value);
    }
  }

  private static void writeDocument(int flag, Column column, int row, ByteWriter out) {
    int start = column.startAt(row);
    out.writeByte(flag).write(column.bytes(), start, column.endAt(row) - start);
  }

  private static void checkFlag(boolean condition, int flag, String type) {
    if (!condition) {
      throw unsupported(flag, type);
    }
  }

  private static EvalException unsupported(int flag, String type) {
    return invalid("Unsupported datum flag " + flag + " for " + type + " vector");
  }

  static EvalException invalid(String message) {
    return new EvalException(EvalException.UNKNOWN, "invalid data type: " + message);
  }
}
