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

/** Decodes the constants of a request: {@code Expr.val}. */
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
        expect(tree, evalType, EvalType.INT);
        column.appendLong(comparableLong(fixed(value, "int64")));
      }
      case Uint64 -> {
        expect(tree, evalType, EvalType.INT);
        column.appendLong(Numbers.getLong(fixed(value, "uint64"), 0));
      }
      case MysqlBit -> {
        expect(tree, evalType, EvalType.INT);
        column.appendLong(bits(value));
      }
      case Float32, Float64 -> {
        expect(tree, evalType, EvalType.REAL);
        double real = Numbers.comparableToDouble(Numbers.getLong(fixed(value, "float"), 0));
        if (Double.isNaN(real)) {
          column.appendNull();
        } else {
          column.appendDouble(real);
        }
      }
      case String, Bytes -> {
        expect(tree, evalType, EvalType.BYTES);
        column.appendBytes(value);
      }
      case MysqlDecimal -> {
        expect(tree, evalType, EvalType.DECIMAL);
        column.appendDecimal(DecimalCodec.read(new ByteReader(value)));
      }
      case MysqlJson -> {
        expect(tree, evalType, EvalType.JSON);
        column.appendBytes(value);
      }
      case TiDBVectorFloat32 -> {
        expect(tree, evalType, EvalType.VECTOR);
        column.appendBytes(value);
      }
      case MysqlTime -> {
        expect(tree, evalType, EvalType.DATETIME);
        long packed = Numbers.getLong(fixed(value, "date time"), 0);
        column.appendLong(
            valid(
                Times.fromPacked(context, packed, type.tp(), type.decimal()),
                Times.INVALID,
                "date time"));
      }
      case MysqlDuration -> {
        expect(tree, evalType, EvalType.DURATION);
        long nanos = comparableLong(fixed(value, "duration"));
        column.appendLong(
            valid(Durations.ofNanos(nanos, Times.MAX_FSP), Durations.INVALID, "duration"));
      }
      case MysqlEnum -> {
        expect(tree, evalType, EvalType.ENUM);
        Datums.appendEnum(type, Numbers.getLong(fixed(value, "enum"), 0), column);
      }
      default -> throw unexpected(tree, evalType);
    }
  }

  private static long valid(long value, long invalid, String what) {
    if (value == invalid) {
      throw new PlanException("Unable to decode " + what + " from the request");
    }
    return value;
  }

  /** Decodes a memcomparable signed integer. */
  static long comparableLong(byte[] value) {
    return Numbers.getLong(value, 0) ^ Long.MIN_VALUE;
  }

  private static long bits(byte[] value) {
    long bits = 0;
    for (byte b : value) {
      bits = bits << 8 | (b & 0xff);
    }
    return bits;
  }

  private static byte[] fixed(byte[] value, String what) {
    if (value.length < Long.BYTES) {
      throw new PlanException("Unable to decode " + what + " from the request");
    }
    return value;
  }

  private static void expect(Expr tree, EvalType type, EvalType expected) {
    if (type != expected) {
      throw unexpected(tree, type);
    }
  }

  private static PlanException unexpected(Expr tree, EvalType type) {
    return new PlanException("Unexpected ExprType " + tree.getTp() + " and EvalType " + type);
  }
}
