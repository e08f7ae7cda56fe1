package io.rutile.coprocessor.exec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.ByteWriter;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.corpus.MemoryRows;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.scan.KeyRange;
import io.rutile.proto.tipb.Aggregation;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.TableScan;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class QueryMemoryTest {
  private static final int ROWS = 50_000;

  /** Groups are memory long before the first of them is part of an answer. */
  @Test
  void groupsAreAccountedForWhileTheyAreGathered() {
    MemoryRows store = new MemoryRows();
    for (long handle = 0; handle < ROWS; handle++) {
      store.put(key(handle), new byte[] {0});
    }
    FieldType bigint = FieldType.newBuilder().setTp(MysqlType.LONG_LONG).build();
    Expr handle =
        Expr.newBuilder()
            .setTp(ExprType.ColumnRef)
            .setFieldType(bigint)
            .setVal(ByteString.copyFrom(new ByteWriter().writeComparableLong(0).toByteArray()))
            .build();
    DAGRequest.Builder request = DAGRequest.newBuilder().addOutputOffsets(0);
    request
        .addExecutorsBuilder()
        .setTp(ExecType.TypeTableScan)
        .setTblScan(
            TableScan.newBuilder()
                .setTableId(1)
                .addColumns(
                    ColumnInfo.newBuilder()
                        .setColumnId(1)
                        .setTp(MysqlType.LONG_LONG)
                        .setPkHandle(true)));
    request
        .addExecutorsBuilder()
        .setTp(ExecType.TypeAggregation)
        .setAggregation(Aggregation.newBuilder().addGroupBy(handle));
    AtomicLong passed = new AtomicLong();
    Query.Result result =
        new Query(
                request.build(),
                List.of(new KeyRange(key(0), key(ROWS))),
                store,
                Query.Page.ALL,
                Clock.system())
            .run(passed::addAndGet);
    assertEquals(List.of((long) ROWS), result.response().getOutputCountsList());
    assertTrue(passed.get() > 8L * ROWS, () -> passed + " bytes");
  }

  private static byte[] key(long handle) {
    return TableKeys.record(1, handle);
  }
}
