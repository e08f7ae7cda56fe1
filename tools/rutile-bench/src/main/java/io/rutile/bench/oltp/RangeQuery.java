package io.rutile.bench.oltp;

import com.google.protobuf.ByteString;
import io.rutile.bench.copr.Plans;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.EncodeType;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.TableScan;
import java.util.List;

/** The pushed-down parts of sysbench's four queries over {@code id BETWEEN ? AND ?}. */
enum RangeQuery {
  /** {@code SELECT c}. */
  SIMPLE,
  /** {@code SELECT SUM(k)}. */
  SUM,
  /** {@code SELECT c ORDER BY c}; TiDB sorts the rows itself. */
  ORDER,
  /** {@code SELECT DISTINCT c ORDER BY c}. */
  DISTINCT;

  static final int ROWS = 100;

  private static final int SELECT_FLAGS = 482;
  private static final FieldType K =
      Plans.LONG.toBuilder().setTp(MysqlType.LONG).setFlen(11).build();
  private static final FieldType C =
      Plans.TEXT.toBuilder().setTp(MysqlType.STRING).setFlen(120).build();
  private static final FieldType TOTAL =
      Plans.DECIMAL.toBuilder().setFlen(32).setDecimal(0).build();

  ByteString plan(Table table) {
    TableScan.Builder scan =
        TableScan.newBuilder()
            .setTableId(table.id())
            .addColumns(this == SUM ? Plans.columnInfo(2, K) : Plans.columnInfo(3, C));
    DAGRequest.Builder plan =
        DAGRequest.newBuilder()
            .addExecutors(Executor.newBuilder().setTp(ExecType.TypeTableScan).setTblScan(scan))
            .addOutputOffsets(0)
            .setEncodeType(EncodeType.TypeChunk)
            .setFlags(SELECT_FLAGS)
            .setTimeZoneName("UTC")
            .setCollectExecutionSummaries(true);
    if (this == SUM) {
      Expr sum = Plans.sum(Plans.column(0, K)).toBuilder().setFieldType(TOTAL).build();
      plan.addExecutors(
          Plans.aggregation(List.of(), sum).toBuilder().setTp(ExecType.TypeStreamAgg));
    } else if (this == DISTINCT) {
      plan.addExecutors(Plans.aggregation(List.of(Plans.column(0, C))));
    }
    return plan.build().toByteString();
  }
}
