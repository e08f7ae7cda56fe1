package io.rutile.coprocessor.exec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.Projection;
import io.rutile.proto.tipb.ScalarFuncSig;
import io.rutile.proto.tipb.TableScan;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which results TiDB may cache, beyond the plans of {@link RandomPlansTest}. */
class ResultCacheTest {
  @Test
  void onlyDeterministicResultsAreCached() {
    assertThat(isReused(ScalarFuncSig.PI, MysqlType.DOUBLE)).isTrue();
    assertThat(isReused(ScalarFuncSig.Rand, MysqlType.DOUBLE)).isFalse();
    assertThat(isReused(ScalarFuncSig.UUID, MysqlType.VARCHAR)).isFalse();
    assertThat(isReused(ScalarFuncSig.SysDateWithoutFsp, MysqlType.DATETIME)).isFalse();
    Expr length =
        Expr.newBuilder()
            .setTp(ExprType.Uint64)
            .setVal(ByteString.copyFrom(new byte[] {0, 0, 0, 0, 0, 0, 0, 8}))
            .setFieldType(FieldType.newBuilder().setTp(MysqlType.LONG_LONG))
            .build();
    assertThat(isReused(ScalarFuncSig.RandomBytes, MysqlType.VARCHAR, length)).isFalse();
  }

  private static boolean isReused(ScalarFuncSig function, int type, Expr... arguments) {
    DAGRequest.Builder plan = DAGRequest.newBuilder().addOutputOffsets(0);
    plan.addExecutorsBuilder()
        .setTp(ExecType.TypeTableScan)
        .setTblScan(
            TableScan.newBuilder()
                .setTableId(VersionedTable.ID)
                .addColumns(ColumnInfo.newBuilder().setColumnId(2).setTp(MysqlType.LONG_LONG)));
    plan.addExecutorsBuilder()
        .setTp(ExecType.TypeProjection)
        .setProjection(
            Projection.newBuilder()
                .addExprs(
                    Expr.newBuilder()
                        .setTp(ExprType.ScalarFunc)
                        .setSig(function)
                        .addAllChildren(List.of(arguments))
                        .setFieldType(FieldType.newBuilder().setTp(type))));
    try (VersionedTable table = new VersionedTable()) {
      table.commit(List.<Long[]>of(new Long[] {1L, 1L}));
      TidbModel tidb = new TidbModel(table);
      for (int i = 0; i < 2; i++) {
        tidb.select(
            TidbModel.Session.UNLIMITED,
            plan.build(),
            table.timestamp(),
            List.of(VersionedTable.range(0, 10)));
      }
      return tidb.cacheHits() > 0;
    }
  }
}
