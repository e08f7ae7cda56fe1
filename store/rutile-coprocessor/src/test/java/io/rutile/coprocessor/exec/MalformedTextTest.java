package io.rutile.coprocessor.exec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.corpus.MemoryRows;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.tipb.Aggregation;
import io.rutile.proto.tipb.ByItem;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.SelectResponse;
import io.rutile.proto.tipb.TableScan;
import io.rutile.proto.tipb.TopN;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A UTF-8 column can hold invalid bytes if TiDB's check is turned off. */
class MalformedTextTest {
  private static final int UTF8MB4_BIN = -46;
  private static final List<String> TEXTS = List.of("b\377", "a", "c\303");
  private static final Expr TEXT =
      Expr.newBuilder()
          .setTp(ExprType.ColumnRef)
          .setFieldType(FieldType.newBuilder().setTp(MysqlType.VARCHAR).setCollate(UTF8MB4_BIN))
          .setVal(ByteString.copyFrom(new ByteWriter().writeComparableLong(0).toByteArray()))
          .build();

  @Test
  void topNSortsInvalidUtf8() {
    TopN.Builder topN = TopN.newBuilder().setLimit(2).addOrderBy(ByItem.newBuilder().setExpr(TEXT));
    SelectResponse response = run(Executor.newBuilder().setTp(ExecType.TypeTopN).setTopN(topN));
    assertThat(rows(response)).containsSubsequence("a", "b\377").doesNotContain("c");
  }

  @Test
  void streamAggregationGroupsInvalidUtf8() {
    assertThat(rows(group(ExecType.TypeStreamAgg, 1))).contains(TEXTS);
  }

  @Test
  void hashAggregationAcceptsInvalidUtf8WithSeveralKeys() {
    assertThat(rows(group(ExecType.TypeAggregation, 2))).contains(TEXTS);
  }

  @Test
  void hashAggregationRejectsInvalidUtf8AsItsOnlyKey() {
    assertThat(group(ExecType.TypeAggregation, 1).getError().getMsg()).contains("encoding failed");
  }

  private static String rows(SelectResponse response) {
    assertThat(response.getError().getMsg()).isEmpty();
    return response.getChunks(0).getRowsData().toString(ISO_8859_1);
  }

  private static SelectResponse group(ExecType type, int keys) {
    Aggregation.Builder aggregation =
        Aggregation.newBuilder().addAllGroupBy(Collections.nCopies(keys, TEXT));
    return run(Executor.newBuilder().setTp(type).setAggregation(aggregation));
  }

  private static SelectResponse run(Executor.Builder executor) {
    MemoryRows store = new MemoryRows();
    for (int handle = 0; handle < TEXTS.size(); handle++) {
      store.put(key(handle), row(TEXTS.get(handle)));
    }
    ColumnInfo.Builder column =
        ColumnInfo.newBuilder().setColumnId(1).setTp(MysqlType.VARCHAR).setCollation(UTF8MB4_BIN);
    DAGRequest.Builder request = DAGRequest.newBuilder().addOutputOffsets(0);
    request
        .addExecutorsBuilder()
        .setTp(ExecType.TypeTableScan)
        .setTblScan(TableScan.newBuilder().setTableId(1).addColumns(column));
    List<KeyRange> ranges = List.of(new KeyRange(key(0), key(TEXTS.size())));
    return new Query(
            request.addExecutors(executor).build(), ranges, store, Query.Page.ALL, Clock.system())
        .run(() -> {})
        .response();
  }

  /** Row format v2: version, flags, one value, no NULLs, the column ID, the end offset. */
  private static byte[] row(String text) {
    byte[] head = {(byte) 0x80, 0, 1, 0, 0, 0, 1, (byte) text.length(), 0};
    return new ByteWriter().write(head).write(text.getBytes(ISO_8859_1)).toByteArray();
  }

  private static byte[] key(long handle) {
    return TableKeys.recordKey(1, handle);
  }
}
