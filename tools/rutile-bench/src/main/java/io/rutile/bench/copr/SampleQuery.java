package io.rutile.bench.copr;

import static io.rutile.bench.copr.Plans.DATE;
import static io.rutile.bench.copr.Plans.DECIMAL;
import static io.rutile.bench.copr.Plans.DOUBLE;
import static io.rutile.bench.copr.Plans.LONG;
import static io.rutile.bench.copr.Plans.TEXT;
import static io.rutile.bench.copr.Plans.aggregation;
import static io.rutile.bench.copr.Plans.call;
import static io.rutile.bench.copr.Plans.column;
import static io.rutile.bench.copr.Plans.count;
import static io.rutile.bench.copr.Plans.date;
import static io.rutile.bench.copr.Plans.decimal;
import static io.rutile.bench.copr.Plans.integer;
import static io.rutile.bench.copr.Plans.real;
import static io.rutile.bench.copr.Plans.selection;
import static io.rutile.bench.copr.Plans.sum;
import static io.rutile.bench.copr.Plans.text;
import static io.rutile.bench.copr.SampleTable.LINEITEM;
import static io.rutile.bench.copr.SampleTable.PLAIN;

import io.rutile.proto.tipb.ByItem;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.EncodeType;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ScalarFuncSig;
import io.rutile.proto.tipb.TopN;
import java.util.List;

/** Queries over a {@link SampleTable}, in the form in which TiDB sends them. */
@SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
enum SampleQuery {
  COUNT("count(*)", PLAIN, List.of(1), aggregation(List.of(), count())),
  FILTERED_SUM(
      "sum(double), half the rows filtered out",
      PLAIN,
      List.of(5),
      selection(call(ScalarFuncSig.LTReal, LONG, column(0, DOUBLE), real(0.5))),
      aggregation(List.of(), sum(column(0, DOUBLE)))),
  TEN_GROUPS(
      "sum(double) by 10 groups",
      PLAIN,
      List.of(3, 5),
      aggregation(List.of(column(0, LONG)), sum(column(1, DOUBLE)))),
  MANY_GROUPS(
      "sum(double) by 100,000 groups",
      PLAIN,
      List.of(4, 5),
      aggregation(List.of(column(0, LONG)), sum(column(1, DOUBLE)))),
  TOP(
      "top 100 by the random bigint, all columns",
      PLAIN,
      List.of(1, 2, 3, 4, 5, 6, 7, 8),
      Executor.newBuilder()
          .setTp(ExecType.TypeTopN)
          .setTopN(
              TopN.newBuilder()
                  .setLimit(100)
                  .addOrderBy(ByItem.newBuilder().setExpr(column(1, LONG))))
          .build()),
  TWO_COLUMNS("bigint and text of all rows", PLAIN, List.of(2, 6)),
  Q1(
      "lineitem: TPC-H Q1",
      LINEITEM,
      List.of(3, 4, 5, 6, 7, 8, 9),
      selection(call(ScalarFuncSig.LETime, LONG, column(6, DATE), date(1998, 9, 2))),
      aggregation(
          List.of(column(4, TEXT), column(5, TEXT)),
          sum(decimalColumn(0)),
          sum(decimalColumn(1)),
          sum(discountedPrice()),
          sum(
              multiply(
                  discountedPrice(),
                  call(ScalarFuncSig.PlusDecimal, DECIMAL, decimal("1"), decimalColumn(3)))),
          sum(decimalColumn(2)),
          count())),
  Q6(
      "lineitem: TPC-H Q6",
      LINEITEM,
      List.of(3, 4, 5, 9),
      selection(
          call(ScalarFuncSig.GETime, LONG, column(3, DATE), date(1994, 1, 1)),
          call(ScalarFuncSig.LTTime, LONG, column(3, DATE), date(1995, 1, 1)),
          call(ScalarFuncSig.GEDecimal, LONG, decimalColumn(2), decimal("0.05")),
          call(ScalarFuncSig.LEDecimal, LONG, decimalColumn(2), decimal("0.07")),
          call(ScalarFuncSig.LTDecimal, LONG, decimalColumn(0), decimal("24"))),
      aggregation(List.of(), sum(multiply(decimalColumn(1), decimalColumn(2))))),
  KEY_GROUPS(
      "lineitem: sum(decimal) by line number",
      LINEITEM,
      List.of(2, 4),
      aggregation(List.of(column(0, LONG)), sum(decimalColumn(1)), count())),
  LIKE(
      "lineitem: count(*) where comment like '%ab%'",
      LINEITEM,
      List.of(10),
      selection(call(ScalarFuncSig.LikeSig, LONG, column(0, TEXT), text("%ab%"), integer('\\'))),
      aggregation(List.of(), count()));

  final String title;
  final SampleTable table;
  private final List<Integer> columnIds;
  private final List<Executor> parentExecutors;

  SampleQuery(
      String title, SampleTable table, List<Integer> columnIds, Executor... parentExecutors) {
    this.title = title;
    this.table = table;
    this.columnIds = columnIds;
    this.parentExecutors = List.of(parentExecutors);
  }

  DAGRequest request() {
    DAGRequest.Builder request =
        DAGRequest.newBuilder()
            .addExecutors(
                Executor.newBuilder()
                    .setTp(ExecType.TypeTableScan)
                    .setTblScan(table.scan(columnIds)))
            .addAllExecutors(parentExecutors)
            .setEncodeType(EncodeType.TypeChunk)
            .setFlags(482)
            .setTimeZoneName("UTC");
    for (int i = 0; i < outputCount(); i++) {
      request.addOutputOffsets(i);
    }
    return request.build();
  }

  private int outputCount() {
    Executor last =
        parentExecutors.isEmpty() ? Executor.getDefaultInstance() : parentExecutors.getLast();
    return last.hasAggregation()
        ? last.getAggregation().getAggFuncCount() + last.getAggregation().getGroupByCount()
        : columnIds.size();
  }

  private static Expr decimalColumn(int offset) {
    return column(offset, DECIMAL);
  }

  /** Q1's {@code price * (1 - discount)}. */
  private static Expr discountedPrice() {
    return multiply(
        decimalColumn(1),
        call(ScalarFuncSig.MinusDecimal, DECIMAL, decimal("1"), decimalColumn(2)));
  }

  private static Expr multiply(Expr a, Expr b) {
    return call(ScalarFuncSig.MultiplyDecimal, DECIMAL, a, b);
  }
}
