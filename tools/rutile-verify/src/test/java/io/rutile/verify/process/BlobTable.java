package io.rutile.verify.process;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.coprocessor.KeyRange;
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
import io.rutile.proto.tipb.TableScan;
import io.rutile.proto.tipb.TopN;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/** A table of (id, blob), and the plans that TiDB would send for it. */
record BlobTable(long id) {
  static final Expr ID = expr(ExprType.ColumnRef, MysqlType.LONG_LONG, 0);
  static final Expr BLOB = expr(ExprType.ColumnRef, MysqlType.BLOB, 1);

  private static final int VAR_INT = 8;
  private static final int COMPACT_BYTES = 2;
  private static final int BINARY = 63;

  ByteString key(long row) {
    return ByteString.copyFrom(TableKeys.recordKey(id, row));
  }

  List<ByteString> keys(int from, int to) {
    return IntStream.range(from, to).mapToObj(this::key).toList();
  }

  ByteString start() {
    return key(0);
  }

  ByteString end() {
    return key(Long.MAX_VALUE);
  }

  KeyRange range() {
    return KeyRange.newBuilder().setStart(start()).setEnd(end()).build();
  }

  /** Returns a stored row whose blob is incompressible and depends on the seed. */
  static ByteString row(int seed, int blobBytes) {
    byte[] blob = new byte[blobBytes];
    new Random(seed).nextBytes(blob);
    ByteWriter row = new ByteWriter().writeByte(VAR_INT).writeSignedVarint(2);
    return ByteString.copyFrom(row.writeByte(COMPACT_BYTES).writeCompactBytes(blob).toByteArray());
  }

  /** A table scan followed by the given executors, which outputs the first column. */
  DAGRequest.Builder plan(Executor... executors) {
    TableScan.Builder scan =
        TableScan.newBuilder()
            .setTableId(id)
            .addColumns(column(1, MysqlType.LONG_LONG).setPkHandle(true))
            .addColumns(column(2, MysqlType.BLOB));
    return DAGRequest.newBuilder()
        .setEncodeType(EncodeType.TypeChunk)
        .addOutputOffsets(0)
        .addExecutors(Executor.newBuilder().setTp(ExecType.TypeTableScan).setTblScan(scan))
        .addAllExecutors(List.of(executors));
  }

  static Executor groupBy(Expr key) {
    Expr.Builder min =
        Expr.newBuilder().setTp(ExprType.Min).setFieldType(ID.getFieldType()).addChildren(ID);
    return Executor.newBuilder()
        .setTp(ExecType.TypeAggregation)
        .setAggregation(Aggregation.newBuilder().addAggFunc(min).addGroupBy(key))
        .build();
  }

  static Executor topN(long limit, Expr order) {
    return Executor.newBuilder()
        .setTp(ExecType.TypeTopN)
        .setTopN(TopN.newBuilder().setLimit(limit).addOrderBy(ByItem.newBuilder().setExpr(order)))
        .build();
  }

  static Expr repeat(Expr text, long times) {
    return Expr.newBuilder()
        .setTp(ExprType.ScalarFunc)
        .setSig(ScalarFuncSig.Repeat)
        .setFieldType(text.getFieldType())
        .addChildren(text)
        .addChildren(expr(ExprType.Int64, MysqlType.LONG_LONG, times))
        .build();
  }

  static ColumnInfo.Builder column(long id, int type) {
    return ColumnInfo.newBuilder().setColumnId(id).setTp(type).setCollation(BINARY);
  }

  private static Expr expr(ExprType kind, int type, long value) {
    return Expr.newBuilder()
        .setTp(kind)
        .setFieldType(FieldType.newBuilder().setTp(type).setCollate(BINARY))
        .setVal(ByteString.copyFrom(new ByteWriter().writeComparableLong(value).toByteArray()))
        .build();
  }
}
