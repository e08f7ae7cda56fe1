package io.rutile.coprocessor.codec;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.type.DecimalCodec;
import io.rutile.coprocessor.vector.Column;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Decodes the values of row format v2. They have no flag byte, since the column's type is known.
 * Integers are little-endian, in as few bytes as they need.
 */
public final class PackedValues {
  private static final VarHandle SHORT =
      MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private PackedValues() {}

  static int unsignedShort(byte[] bytes, int pos) {
    return (short) SHORT.get(bytes, pos) & 0xffff;
  }

  static int intAt(byte[] bytes, int pos) {
    return (int) INT.get(bytes, pos);
  }

  /** Reads a signed integer of 1, 2, 4 or 8 bytes. */
  public static long readSigned(byte[] bytes, int from, int to) {
    return switch (to - from) {
      case 1 -> bytes[from];
      case 2 -> (short) SHORT.get(bytes, from);
      case 4 -> (int) INT.get(bytes, from);
      case 8 -> (long) LONG.get(bytes, from);
      default -> throw invalidInteger(false);
    };
  }

  /** Reads an unsigned integer of 1, 2, 4 or 8 bytes. */
  public static long readUnsigned(byte[] bytes, int from, int to) {
    return switch (to - from) {
      case 1 -> bytes[from] & 0xff;
      case 2 -> (short) SHORT.get(bytes, from) & 0xffff;
      case 4 -> (int) INT.get(bytes, from) & 0xffff_ffffL;
      case 8 -> (long) LONG.get(bytes, from);
      default -> throw invalidInteger(true);
    };
  }

  /**
   * Whether the length is 1, 2, 4 or 8, so that {@link #readInteger} can read it without a branch.
   */
  public static boolean hasIntegerLength(int from, int to) {
    int length = to - from;
    return length > 0 && length <= Long.BYTES && (length & length - 1) == 0;
  }

  /** Reads the integer that ends at {@code to}. More than 8 bytes of its row must precede it. */
  public static long readInteger(byte[] bytes, int from, int to, boolean unsigned) {
    long lastWord = (long) LONG.get(bytes, to - Long.BYTES);
    int unusedBits = Long.SIZE - (to - from) * Byte.SIZE;
    return unsigned ? lastWord >>> unusedBits : lastWord >> unusedBits;
  }

  /** Whether numbers of this type are stored without a sign. */
  public static boolean isUnsigned(FieldType type) {
    return switch (type.tp()) {
      case MysqlType.YEAR -> false;
      case MysqlType.BIT -> true;
      default -> type.isUnsigned();
    };
  }

  /** Appends the value in {@code bytes[from, to)}. */
  public static void read(
      EvalContext context, FieldType type, byte[] bytes, int from, int to, Column column) {
    switch (column.type()) {
      case INT ->
          column.appendLong(
              isUnsigned(type) ? readUnsigned(bytes, from, to) : readSigned(bytes, from, to));
      case REAL -> Datums.appendReal(type, readReal(bytes, from, to), column);
      case DECIMAL -> column.appendDecimal(DecimalCodec.read(new ByteReader(bytes, from, to)));
      case BYTES, JSON, VECTOR -> column.appendBytes(bytes, from, to);
      case DATETIME -> Datums.appendTime(context, type, readUnsigned(bytes, from, to), column);
      case DURATION -> Datums.appendDuration(type, readSigned(bytes, from, to), column);
      case ENUM -> Datums.appendEnum(type, readUnsigned(bytes, from, to), column);
      case SET -> throw Datums.invalid("Unsupported type: Set");
    }
  }

  private static double readReal(byte[] bytes, int from, int to) {
    if (to - from != Double.BYTES) {
      throw invalidDouble();
    }
    return Numbers.comparableToDouble(Numbers.getLong(bytes, from));
  }

  static EvalException invalidInteger(boolean unsigned) {
    return Datums.invalid("Failed to decode row v2 data as " + (unsigned ? "u64" : "i64"));
  }

  static EvalException invalidDouble() {
    return Datums.invalid("Failed to decode datum payload as f64");
  }

  /** Re-encodes the value in {@code bytes[from, to)} as a datum, without interpreting it. */
  public static void write(FieldType type, byte[] bytes, int from, int to, ByteWriter out) {
    switch (type.tp()) {
      case MysqlType.TINY,
          MysqlType.SHORT,
          MysqlType.INT24,
          MysqlType.LONG,
          MysqlType.LONG_LONG,
          MysqlType.YEAR -> {
        if (isUnsigned(type)) {
          out.writeByte(Datums.UINT).writeLong(readUnsigned(bytes, from, to));
        } else {
          out.writeByte(Datums.INT).writeComparableLong(readSigned(bytes, from, to));
        }
      }
      case MysqlType.DATE,
          MysqlType.DATETIME,
          MysqlType.TIMESTAMP,
          MysqlType.ENUM,
          MysqlType.BIT,
          MysqlType.SET ->
          out.writeByte(Datums.UINT).writeLong(readUnsigned(bytes, from, to));
      case MysqlType.DURATION ->
          out.writeByte(Datums.DURATION).writeComparableLong(readSigned(bytes, from, to));
      case MysqlType.FLOAT, MysqlType.DOUBLE -> copy(Datums.FLOAT, bytes, from, to, out);
      case MysqlType.NEW_DECIMAL -> copy(Datums.DECIMAL, bytes, from, to, out);
      case MysqlType.JSON -> copy(Datums.JSON, bytes, from, to, out);
      case MysqlType.VECTOR -> copy(Datums.VECTOR, bytes, from, to, out);
      case MysqlType.NULL -> out.writeByte(Datums.NIL);
      case MysqlType.VARCHAR,
          MysqlType.VAR_STRING,
          MysqlType.STRING,
          MysqlType.GEOMETRY,
          MysqlType.TINY_BLOB,
          MysqlType.MEDIUM_BLOB,
          MysqlType.LONG_BLOB,
          MysqlType.BLOB ->
          out.writeByte(Datums.COMPACT_BYTES)
              .writeSignedVarint(to - from)
              .write(bytes, from, to - from);
      default -> throw Datums.invalid("Unsupported FieldType " + type.tp());
    }
  }

  private static void copy(int flag, byte[] bytes, int from, int to, ByteWriter out) {
    out.writeByte(flag).write(bytes, from, to - from);
  }
}
