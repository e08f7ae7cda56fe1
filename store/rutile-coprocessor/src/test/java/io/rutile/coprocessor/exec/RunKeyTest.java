package io.rutile.coprocessor.exec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.corpus.MemoryRows;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.tipb.ByItem;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.EncodeType;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.Limit;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Limits over a table of (id, id / 700), whose runs of equal keys span batches. */
class RunKeyTest {
  private static final int ROWS = 3000;
  private static final int RUN_ROWS = 700;
  private static final int VAR_INT = 8;
  private static final Expr KEY =
      Expr.newBuilder()
          .setTp(ExprType.ColumnRef)
          .setFieldType(FieldType.newBuilder().setTp(MysqlType.LONG_LONG))
          .setVal(ByteString.copyFrom(ByteBuffer.allocate(8).putLong(Long.MIN_VALUE + 1).array()))
          .build();

  @ParameterizedTest
  @CsvSource({"0, 0", "1, 700", "700, 700", "701, 1400", "2801, 3000", "5000, 3000"})
  void aRankLimitAlsoReturnsTheRowsThatTieWithItsLast(long limit, long expectedRows) {
    assertThat(ids(Limit.newBuilder().setLimit(limit).addTruncateKeyExpr(KEY)))
        .isEqualTo(LongStream.range(0, expectedRows).boxed().toList());
  }

  @Test
  void aPartitionedLimitRestartsAtEachKey() {
    Limit.Builder limit = Limit.newBuilder().setLimit(2);
    assertThat(ids(limit.addPartitionBy(ByItem.newBuilder().setExpr(KEY))))
        .map(id -> id / RUN_ROWS)
        .containsExactly(0L, 0L, 1L, 1L, 2L, 2L, 3L, 3L, 4L, 4L);
  }

  private static List<Long> ids(Limit.Builder limit) {
    MemoryRows table = new MemoryRows();
    for (int id = 0; id < ROWS; id++) {
      ByteWriter row = new ByteWriter().writeByte(VAR_INT).writeSignedVarint(2);
      table.put(key(id), row.writeByte(VAR_INT).writeSignedVarint(id / RUN_ROWS).toByteArray());
    }
    DAGRequest.Builder plan =
        DAGRequest.newBuilder().setEncodeType(EncodeType.TypeChunk).addOutputOffsets(0);
    plan.addExecutorsBuilder()
        .setTp(ExecType.TypeTableScan)
        .getTblScanBuilder()
        .setTableId(1)
        .addColumns(column(1).setPkHandle(true))
        .addColumns(column(2));
    plan.addExecutorsBuilder().setTp(ExecType.TypeLimit).setLimit(limit);
    List<KeyRange> ranges = List.of(new KeyRange(key(0), key(ROWS)));
    var response =
        new Query(plan.build(), ranges, table, Query.Page.ALL, Clock.system())
            .run(() -> {})
            .response();
    assertThat(response.getError().getMsg()).isEmpty();
    List<Long> ids = new ArrayList<>();
    for (Chunk chunk : response.getChunksList()) {
      ByteBuffer column = chunk.getRowsData().asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
      int count = column.getInt();
      assertThat(column.getInt()).as("NULLs").isZero();
      LongStream.generate(column::getLong).limit(count).forEach(ids::add);
    }
    return ids;
  }

  private static ColumnInfo.Builder column(long id) {
    return ColumnInfo.newBuilder().setColumnId(id).setTp(MysqlType.LONG_LONG);
  }

  private static byte[] key(long id) {
    return TableKeys.recordKey(1, id);
  }
}
