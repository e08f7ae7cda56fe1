package io.rutile.bench.copr;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.Numbers;
import io.rutile.proto.tipb.Aggregation;
import io.rutile.proto.tipb.ByItem;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.EncodeType;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.ScalarFuncSig;
import io.rutile.proto.tipb.Selection;
import io.rutile.proto.tipb.TableScan;
import io.rutile.proto.tipb.TopN;
import java.util.ArrayList;
import java.util.List;

/** Queries over {@link SampleTable}, in the form in which TiDB sends them. */
enum SampleQuery {
  COUNT(
      "count(*)", List.of(1), aggregation(List.of(), aggregate(ExprType.Count, Types.LONG, one()))),
  FILTERED_SUM(
      "sum(double), half the rows filtered out",
      List.of(5),
      Executor.newBuilder()
          .setTp(ExecType.TypeSelection)
          .setSelection(Selection.newBuilder().addConditions(belowHalf(0)))
          .build(),
      aggregation(List.of(), aggregate(ExprType.Sum, Types.DOUBLE, column(0, Types.DOUBLE)))),
  TEN_GROUPS(
      "sum(double) by 10 groups",
      List.of(3, 5),
      aggregation(
          List.of(column(0, Types.LONG)),
          aggregate(ExprType.Sum, Types.DOUBLE, column(1, Types.DOUBLE)))),
  MANY_GROUPS(
      "sum(double) by 100,000 groups",
      List.of(4, 5),
      aggregation(
          List.of(column(0, Types.LONG)),
          aggregate(ExprType.Sum, Types.DOUBLE, column(1, Types.DOUBLE)))),
  TOP(
      "top 100 by the random bigint, all columns",
      List.of(1, 2, 3, 4, 5, 6, 7, 8),
      Executor.newBuilder()
          .setTp(ExecType.TypeTopN)
          .setTopN(
              TopN.newBuilder()
                  .setLimit(100)
                  .addOrderBy(ByItem.newBuilder().setExpr(column(1, Types.LONG))))
          .build()),
  TWO_COLUMNS("bigint and text of all rows", List.of(2, 6));

  /** Apart from the enum, whose constants are made before its static fields. */
  private static final class Types {
    static final FieldType LONG =
        FieldType.newBuilder().setTp(8).setFlen(20).setCollate(63).build();
    static final FieldType DOUBLE =
        FieldType.newBuilder().setTp(5).setFlen(22).setDecimal(-1).setCollate(63).build();
  }

  /** MySQL's numbers of types, by column. */
  private static final int[] TYPES = {8, 8, 8, 8, 5, 15, 15, 10};

  private static final int BINARY = 63;
  private static final int UTF8MB4_BIN = 46;

  final String title;
  private final List<Integer> columnIds;
  private final List<Executor> above;

  SampleQuery(String title, List<Integer> columnIds, Executor... above) {
    this.title = title;
    this.columnIds = columnIds;
    this.above = List.of(above);
  }

  DAGRequest request() {
    TableScan.Builder scan = TableScan.newBuilder().setTableId(SampleTable.TABLE_ID);
    for (int id : columnIds) {
      int type = TYPES[id - 1];
      scan.addColumns(
          ColumnInfo.newBuilder()
              .setColumnId(id)
              .setTp(type)
              .setColumnLen(-1)
              .setDecimal(-1)
              .setCollation(type == 15 ? -UTF8MB4_BIN : BINARY)
              .setPkHandle(id == 1));
    }
    List<Executor> executors = new ArrayList<>();
    executors.add(Executor.newBuilder().setTp(ExecType.TypeTableScan).setTblScan(scan).build());
    executors.addAll(above);
    DAGRequest.Builder request =
        DAGRequest.newBuilder()
            .addAllExecutors(executors)
            .setEncodeType(EncodeType.TypeChunk)
            .setFlags(482)
            .setTimeZoneName("UTC");
    for (int i = 0; i < outputs(); i++) {
      request.addOutputOffsets(i);
    }
    return request.build();
  }

  private int outputs() {
    Executor last = above.isEmpty() ? Executor.getDefaultInstance() : above.getLast();
    return last.hasAggregation()
        ? last.getAggregation().getAggFuncCount() + last.getAggregation().getGroupByCount()
        : columnIds.size();
  }

  private static Executor aggregation(List<Expr> groups, Expr function) {
    return Executor.newBuilder()
        .setTp(ExecType.TypeAggregation)
        .setAggregation(Aggregation.newBuilder().addAllGroupBy(groups).addAggFunc(function))
        .build();
  }

  private static Expr aggregate(ExprType function, FieldType type, Expr argument) {
    return Expr.newBuilder().setTp(function).setFieldType(type).addChildren(argument).build();
  }

  private static Expr column(int offset, FieldType type) {
    return expression(ExprType.ColumnRef, offset ^ Long.MIN_VALUE, type);
  }

  private static Expr one() {
    return expression(ExprType.Int64, 1 ^ Long.MIN_VALUE, Types.LONG);
  }

  private static Expr belowHalf(int offset) {
    return Expr.newBuilder()
        .setTp(ExprType.ScalarFunc)
        .setSig(ScalarFuncSig.LTReal)
        .setFieldType(Types.LONG)
        .addChildren(column(offset, Types.DOUBLE))
        .addChildren(expression(ExprType.Float64, Numbers.doubleToComparable(0.5), Types.DOUBLE))
        .build();
  }

  private static Expr expression(ExprType kind, long value, FieldType type) {
    return Expr.newBuilder()
        .setTp(kind)
        .setVal(ByteString.copyFrom(Numbers.longBytes(value)))
        .setFieldType(type)
        .build();
  }
}
