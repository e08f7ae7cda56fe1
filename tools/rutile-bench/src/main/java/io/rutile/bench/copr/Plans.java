package io.rutile.bench.copr;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.Numbers;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.tipb.Aggregation;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.ScalarFuncSig;
import io.rutile.proto.tipb.Selection;
import java.util.List;

/** Builds the executors and expressions of a plan as TiDB sends them. */
public final class Plans {
  private static final int BINARY = 63;
  private static final int UTF8MB4_BIN = -46;

  public static final FieldType LONG = type(MysqlType.LONG_LONG, 20, 0, BINARY);
  static final FieldType DOUBLE = type(MysqlType.DOUBLE, 22, -1, BINARY);
  public static final FieldType DECIMAL = type(MysqlType.NEW_DECIMAL, 15, 2, BINARY);
  static final FieldType DATE = type(MysqlType.DATE, 10, 0, BINARY);
  public static final FieldType TEXT = type(MysqlType.VARCHAR, 44, 0, UTF8MB4_BIN);

  private Plans() {}

  private static FieldType type(int code, int length, int fraction, int collation) {
    return FieldType.newBuilder()
        .setTp(code)
        .setFlen(length)
        .setDecimal(fraction)
        .setCollate(collation)
        .build();
  }

  public static ColumnInfo.Builder columnInfo(int id, FieldType type) {
    return ColumnInfo.newBuilder()
        .setColumnId(id)
        .setTp(type.getTp())
        .setColumnLen(type.getFlen())
        .setDecimal(type.getDecimal())
        .setCollation(type.getCollate());
  }

  static Executor selection(Expr... conditions) {
    return Executor.newBuilder()
        .setTp(ExecType.TypeSelection)
        .setSelection(Selection.newBuilder().addAllConditions(List.of(conditions)))
        .build();
  }

  public static Executor aggregation(List<Expr> groups, Expr... functions) {
    return Executor.newBuilder()
        .setTp(ExecType.TypeAggregation)
        .setAggregation(
            Aggregation.newBuilder().addAllGroupBy(groups).addAllAggFunc(List.of(functions)))
        .build();
  }

  static Expr count() {
    return Expr.newBuilder()
        .setTp(ExprType.Count)
        .setFieldType(LONG)
        .addChildren(integer(1))
        .build();
  }

  public static Expr sum(Expr argument) {
    return Expr.newBuilder()
        .setTp(ExprType.Sum)
        .setFieldType(argument.getFieldType())
        .addChildren(argument)
        .build();
  }

  static Expr call(ScalarFuncSig function, FieldType type, Expr... arguments) {
    return Expr.newBuilder()
        .setTp(ExprType.ScalarFunc)
        .setSig(function)
        .setFieldType(type)
        .addAllChildren(List.of(arguments))
        .build();
  }

  public static Expr column(int offset, FieldType type) {
    return leaf(ExprType.ColumnRef, Numbers.longBytes(offset ^ Long.MIN_VALUE), type);
  }

  static Expr integer(long value) {
    return leaf(ExprType.Int64, Numbers.longBytes(value ^ Long.MIN_VALUE), LONG);
  }

  static Expr real(double value) {
    return leaf(ExprType.Float64, Numbers.longBytes(Numbers.doubleToComparable(value)), DOUBLE);
  }

  static Expr decimal(String value) {
    return leaf(ExprType.MysqlDecimal, PackedRows.decimal(value), DECIMAL);
  }

  static Expr date(int year, int month, int day) {
    return leaf(ExprType.MysqlTime, Numbers.longBytes(PackedRows.packDate(year, month, day)), DATE);
  }

  static Expr text(String value) {
    return leaf(ExprType.String, ByteString.copyFromUtf8(value).toByteArray(), TEXT);
  }

  private static Expr leaf(ExprType kind, byte[] value, FieldType type) {
    return Expr.newBuilder()
        .setTp(kind)
        .setVal(ByteString.copyFrom(value))
        .setFieldType(type)
        .build();
  }
}
