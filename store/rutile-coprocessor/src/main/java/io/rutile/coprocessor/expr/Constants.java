package io.rutile.coprocessor.expr;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.error.CorruptionException;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.type.DecimalCodec;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;

/** Decodes the constants in a request's expressions, which are encoded in {@code Expr.val}. */
final class Constants {
  private Constants() {}

  /** Returns the value as a constant column. */
  static Column decode(EvalContext context, Expr tree, FieldType type) {
    Column column = Column.constant(type.evalType());
    try {
      append(context, tree, type, column);
    } catch (CorruptionException e) {
      throw new PlanException("Unable to decode " + tree.getTp() + " from the request");
    }
    return column;
  }

  private static void append(EvalContext context, Expr tree, FieldType type, Column column) {
    EvalType evalType = column.type();
    byte[] value = tree.getVal().toByteArray();
    switch (tree.getTp()) {
      case Null -> column.appendNull();
      case Int64 -> {
        checkType(tree, evalType, EvalType.INT);
        column.appendLong(comparableLong(requireEightBytes(value, "int64")));
      }
      case Uint64 -> {
        checkType(tree, evalType, EvalType.INT);
        column.appendLong(Numbers.getLong(requireEightBytes(value, "uint64"), 0));
      }
      case MysqlBit -> {
        checkType(tree, evalType, EvalType.INT);
        column.appendLong(decodeBits(value));
      }
      case Float32, Float64 -> {
        checkType(tree, evalType, EvalType.REAL);
        double real =
            Numbers.comparableToDouble(Numbers.getLong(requireEightBytes(value, "float"), 0));
        if (Double.isNaN(real)) {
          column.appendNull();
        } else {
          column.appendDouble(real);
        }
      }
      case String, Bytes -> {
        checkType(tree, evalType, EvalType.BYTES);
        column.appendBytes(value);
      }
      case MysqlDecimal -> {
        checkType(tree, evalType, EvalType.DECIMAL);
        column.appendDecimal(DecimalCodec.read(new ByteReader(value)));
      }
      case MysqlJson -> {
        checkType(tree, evalType, EvalType.JSON);
        column.appendBytes(value);
      }
      case TiDBVectorFloat32 -> {
        checkType(tree, evalType, EvalType.VECTOR);
        column.appendBytes(value);
      }
      case MysqlTime -> {
        checkType(tree, evalType, EvalType.DATETIME);
        long packed = Numbers.getLong(requireEightBytes(value, "date time"), 0);
        column.appendLong(
            requireValid(
                Times.fromPacked(context, packed, type.tp(), type.decimal()),
                Times.INVALID,
                "date time"));
      }
      case MysqlDuration -> {
        checkType(tree, evalType, EvalType.DURATION);
        long nanos = comparableLong(requireEightBytes(value, "duration"));
        column.appendLong(
            requireValid(Durations.ofNanos(nanos, Times.MAX_FSP), Durations.INVALID, "duration"));
      }
      case MysqlEnum -> {
        checkType(tree, evalType, EvalType.ENUM);
        Datums.appendEnum(type, Numbers.getLong(requireEightBytes(value, "enum"), 0), column);
      }
      default -> throw unexpected(tree, evalType);
    }
  }

  private static long requireValid(long value, long invalid, String typeName) {
    if (value == invalid) {
      throw new PlanException("Unable to decode " + typeName + " from the request");
    }
    return value;
  }

  /** Decodes a memcomparable signed integer. */
  static long comparableLong(byte[] value) {
    return Numbers.getLong(value, 0) ^ Long.MIN_VALUE;
  }

  private static long decodeBits(byte[] value) {
    long bits = 0;
    for (byte b : value) {
      bits = bits << 8 | (b & 0xff);
    }
    return bits;
  }

  private static byte[] requireEightBytes(byte[] value, String typeName) {
    if (value.length < Long.BYTES) {
      throw new PlanException("Unable to decode " + typeName + " from the request");
    }
    return value;
  }

  private static void checkType(Expr tree, EvalType type, EvalType expected) {
    if (type != expected) {
      throw unexpected(tree, type);
    }
  }

  private static PlanException unexpected(Expr tree, EvalType type) {
    return new PlanException("Unexpected ExprType " + tree.getTp() + " and EvalType " + type);
  }
}
