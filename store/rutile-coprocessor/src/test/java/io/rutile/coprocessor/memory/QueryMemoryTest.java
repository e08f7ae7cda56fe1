package io.rutile.coprocessor.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.corpus.MemoryRows;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.exec.Query;
import io.rutile.coprocessor.regexp.Regexp;
import io.rutile.coprocessor.regexp.RegexpException;
import io.rutile.coprocessor.statistics.Analyze;
import io.rutile.proto.tipb.Aggregation;
import io.rutile.proto.tipb.AnalyzeColumnsReq;
import io.rutile.proto.tipb.AnalyzeReq;
import io.rutile.proto.tipb.AnalyzeType;
import io.rutile.proto.tipb.ByItem;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.EncodeType;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.Projection;
import io.rutile.proto.tipb.ScalarFuncSig;
import io.rutile.proto.tipb.TableScan;
import io.rutile.proto.tipb.TopN;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.request.RequestMemory;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Queries over a table of (id, blob) that is larger than the memory quota. */
class QueryMemoryTest {
  private static final int QUOTA_BYTES = 16 << 20;
  private static final int ROWS = 600;
  private static final int VALUE_BYTES = 32 << 10;
  private static final int VAR_INT = 8;
  private static final int COMPACT_BYTES = 2;
  private static final KeyRange TABLE = new KeyRange(key(0), key(1 << 20));
  private static final Query.Page LARGE_PAGE = new Query.Page(50_000, 0, 0);
  private static final Expr ID = expr(ExprType.ColumnRef, MysqlType.LONG_LONG, 0);
  private static final Expr BLOB = expr(ExprType.ColumnRef, MysqlType.BLOB, 1);
  private static final MemoryRows LARGE_ROWS = table(ROWS, VALUE_BYTES);

  @ParameterizedTest
  @EnumSource(names = {"TypeAggregation", "TypeStreamAgg"})
  void aPagedGroupByEndsItsPagesEarly(ExecType type) {
    Executor groupBy =
        aggregation(
            type,
            Aggregation.newBuilder().addAggFunc(aggregate(ExprType.Min, ID)).addGroupBy(BLOB));
    assertThat(ids(plan(groupBy).addOutputOffsets(1), LARGE_ROWS, LARGE_PAGE))
        .isEqualTo(range(0, ROWS));
  }

  @Test
  void anUnpagedResultLargerThanTheQuotaFailsPermanently() {
    Executor groupBy =
        aggregation(
            ExecType.TypeAggregation,
            Aggregation.newBuilder().addAggFunc(aggregate(ExprType.Min, ID)).addGroupBy(BLOB));
    assertTooLarge(() -> ids(plan(groupBy), LARGE_ROWS, Query.Page.ALL));
    assertTooLarge(() -> ids(plan().addOutputOffsets(1), LARGE_ROWS, Query.Page.ALL));
  }

  @Test
  void aWideTableOfNullsIsReadInShortPages() {
    DAGRequest.Builder plan = plan();
    for (int column = 2; column < 300; column++) {
      plan.getExecutorsBuilder(0)
          .getTblScanBuilder()
          .addColumns(column(column + 1, MysqlType.NEW_DECIMAL));
      plan.addOutputOffsets(column);
    }
    assertThat(ids(plan, table(2000, 1), LARGE_PAGE)).isEqualTo(range(0, 2000));
  }

  @Test
  void replacedCandidatesOfMaxAndTopNAreDropped() {
    Executor max =
        aggregation(
            ExecType.TypeAggregation,
            Aggregation.newBuilder()
                .addAggFunc(aggregate(ExprType.Max, ID))
                .addAggFunc(aggregate(ExprType.Max, BLOB)));
    assertThat(ids(plan(max), LARGE_ROWS, Query.Page.ALL)).containsExactly(ROWS - 1L);
    assertThat(ids(plan(topN(TopN.newBuilder().setLimit(1))), LARGE_ROWS, Query.Page.ALL))
        .containsExactly(ROWS - 1L);
  }

  @Test
  void aPagedTopNReturnsTheCandidatesOfEachPage() {
    assertThat(ids(plan(topN(TopN.newBuilder().setLimit(500))), LARGE_ROWS, LARGE_PAGE))
        .containsAll(range(100, ROWS))
        .doesNotHaveDuplicates();
  }

  @Test
  void aPageKeepsTheRowsOfAnOpenPartition() {
    TopN.Builder eachRow =
        TopN.newBuilder().setLimit(1).addPartitionBy(ByItem.newBuilder().setExpr(ID));
    assertThat(ids(plan(topN(eachRow)), LARGE_ROWS, LARGE_PAGE)).isEqualTo(range(0, ROWS));
    assertThat(ids(plan(topN(eachRow)), table(3000, 4), new Query.Page(100, 0, 0)))
        .isEqualTo(range(0, 3000));
  }

  @Test
  void largeFunctionResultsAreComputedInSmallBatches() {
    Expr count =
        aggregate(ExprType.Count, repeat(BLOB, 5000)).toBuilder()
            .setFieldType(type(MysqlType.LONG_LONG))
            .build();
    Executor counting =
        aggregation(ExecType.TypeAggregation, Aggregation.newBuilder().addAggFunc(count));
    assertThat(ids(plan(counting), table(1100, 4), Query.Page.ALL)).containsExactly(1100L);
  }

  @Test
  void aLargeConstantIsRepeatedInSmallBatches() {
    Expr constant =
        Expr.newBuilder()
            .setTp(ExprType.Bytes)
            .setFieldType(type(MysqlType.BLOB))
            .setVal(ByteString.copyFrom(new byte[600 << 10]))
            .build();
    assertThat(ids(plan(project(constant)).addOutputOffsets(1), table(70, 4), LARGE_PAGE))
        .isEqualTo(range(0, 70));
  }

  @Test
  void oneValueLargerThanTheQuotaFailsPermanently() {
    Expr replace =
        call(ScalarFuncSig.Replace, BLOB, call(ScalarFuncSig.Right, BLOB, integer(1)), BLOB);
    Expr pad = call(ScalarFuncSig.Lpad, BLOB, integer(QUOTA_BYTES), BLOB);
    for (Expr large :
        List.of(
            repeat(BLOB, 5000), replace, pad, call(ScalarFuncSig.Space, integer(QUOTA_BYTES)))) {
      assertTooLarge(() -> ids(plan(project(large)), LARGE_ROWS, LARGE_PAGE));
    }
  }

  @Test
  void statisticsReserveTheirSamplesAndSketches() {
    assertThat(analyze(AnalyzeType.TypeFullSampling, columns().setSampleSize(100)).size())
        .isBetween(100 * VALUE_BYTES, 101 * VALUE_BYTES);
    assertTooLarge(() -> analyze(AnalyzeType.TypeFullSampling, columns().setSampleRate(1)));
    assertTooLarge(() -> analyze(AnalyzeType.TypeColumn, columns().setSampleSize(ROWS)));
    assertTooLarge(() ->
        analyze(
            AnalyzeType.TypeColumn,
            columns().setCmsketchDepth(Integer.MAX_VALUE).setCmsketchWidth(Integer.MAX_VALUE)));
  }

  @Test
  void likePredicatesShareOneReservedBuffer() {
    Executor[] likes = new Executor[20];
    Arrays.fill(likes, like(text("%_")));
    assertThat(ids(plan(likes), table(1, 300 << 10), LARGE_PAGE)).containsExactly(0L);
    assertTooLarge(() -> ids(plan(likes), table(1, 3700 << 10), LARGE_PAGE));
  }

  @Test
  void likeReservesOnlyForItsLongestText() {
    MemoryRows growing = table(4, id -> (140 << 10) << id);
    assertThat(ids(plan(like(text("%_"))), growing, LARGE_PAGE)).hasSize(4);
  }

  @Test
  void likePatternsAreReserved() {
    for (Expr pattern : List.of(text("%".repeat(300_000)), repeat(text("%"), 300_000))) {
      assertTooLarge(() -> ids(plan(like(pattern)), table(1, 4), LARGE_PAGE));
    }
  }

  @Test
  void regexpsShareALimitOnTheirAutomata() throws RegexpException {
    MemoryQuota quota = new MemoryQuota(QUOTA_BYTES);
    List<Regexp> regexps = List.of(Regexp.compile("a.{20}c", 0), Regexp.compile("b.{20}c", 0));
    Random random = new Random(1);
    byte[] text = new byte[1000];
    Supplier<Long> search =
        () -> {
          for (Regexp regexp : regexps) {
            for (int row = 0; row < 60; row++) {
              for (int i = 0; i < text.length; i++) {
                text[i] = (byte) ('a' + random.nextInt(2));
              }
              assertThat(regexp.matches(text, 0, text.length)).isFalse();
            }
          }
          return quota.usedBytes();
        };
    assertThat(QueryMemory.run(new RequestMemory(quota), QUOTA_BYTES, search))
        .isBetween(1L << 20, 2L << 20);
  }

  @Test
  void regexpCharacterClassesAreReserved() {
    Executor[] selections = new Executor[20];
    Arrays.fill(selections, where(ScalarFuncSig.RegexpLikeSig, text("a"), text("\\W".repeat(200))));
    assertTooLarge(() -> ids(plan(selections), table(1, 4), LARGE_PAGE));
    Executor selection = where(ScalarFuncSig.RegexpLikeSig, text("a"), text("\\W".repeat(4000)));
    assertTooLarge(() -> ids(plan(selection), table(1, 4), LARGE_PAGE));
  }

  @Test
  void compiledJsonPathsAreReserved() {
    Expr array =
        call(ScalarFuncSig.JsonArraySig).toBuilder().setFieldType(type(MysqlType.JSON)).build();
    Executor length = where(ScalarFuncSig.JsonLengthSig, array, text("$" + ".a".repeat(400_000)));
    assertTooLarge(() -> ids(plan(length), table(1, 4), LARGE_PAGE));
  }

  @Test
  void aLongInvalidIntervalIsNotSplitInFull() {
    Expr sum =
        call(
            ScalarFuncSig.AddDateStringString,
            text("2020-01-01"),
            text("1,".repeat(500_000)),
            text("DAY_SECOND"));
    assertAllocatesWithinQuota(where(ScalarFuncSig.StringIsNull, sum));
  }

  @Test
  void aLongInvalidDecimalIsNotQuotedInFull() {
    Expr json =
        call(ScalarFuncSig.CastStringAsJson, text("é".repeat(250_000))).toBuilder()
            .setFieldType(type(MysqlType.JSON))
            .build();
    Expr decimal =
        call(ScalarFuncSig.CastJsonAsDecimal, json).toBuilder()
            .setFieldType(FieldType.newBuilder().setTp(MysqlType.NEW_DECIMAL).setFlen(10))
            .build();
    assertAllocatesWithinQuota(where(ScalarFuncSig.DecimalIsNull, decimal));
  }

  private static void assertAllocatesWithinQuota(Executor selection) {
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    DAGRequest.Builder plan = plan(selection).setFlags(EvalContext.TRUNCATE_AS_WARNING);
    ids(plan, table(1, 4), LARGE_PAGE); // Warm-up run, to load classes.
    long before = threads.getCurrentThreadAllocatedBytes();
    ids(plan, table(1, 4), LARGE_PAGE);
    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(QUOTA_BYTES);
  }

  private static Executor like(Expr pattern) {
    return where(ScalarFuncSig.LikeSig, BLOB, pattern, integer('!'));
  }

  private static Executor where(ScalarFuncSig function, Expr... arguments) {
    Expr.Builder condition =
        call(function, arguments).toBuilder().setFieldType(type(MysqlType.LONG_LONG));
    Executor.Builder selection = Executor.newBuilder().setTp(ExecType.TypeSelection);
    selection.getSelectionBuilder().addConditions(condition);
    return selection.build();
  }

  private static Expr text(String value) {
    return Expr.newBuilder()
        .setTp(ExprType.Bytes)
        .setFieldType(type(MysqlType.BLOB))
        .setVal(ByteString.copyFromUtf8(value))
        .build();
  }

  private static void assertTooLarge(ThrowingCallable request) {
    assertThatThrownBy(request)
        .isInstanceOf(TxnException.class)
        .hasMessageContaining("server.grpc-memory-pool-quota");
  }

  private static <T> T withinQuota(Supplier<T> request) {
    try (RequestMemory memory = new RequestMemory(new MemoryQuota(QUOTA_BYTES))) {
      return QueryMemory.run(memory, QUOTA_BYTES, request);
    }
  }

  /** The first column of all pages, which are requested as TiDB does. */
  private static List<Long> ids(DAGRequest.Builder plan, MemoryRows rows, Query.Page page) {
    List<Long> ids = new ArrayList<>();
    KeyRange remaining = TABLE;
    while (true) {
      List<KeyRange> ranges = List.of(remaining);
      Query.Result result =
          withinQuota(
              () -> new Query(plan.build(), ranges, rows, page, Clock.system()).run(() -> {}));
      assertThat(result.response().getError().getMsg()).isEmpty();
      for (Chunk chunk : result.response().getChunksList()) {
        ByteBuffer column =
            chunk.getRowsData().asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
        int count = column.getInt();
        assertThat(column.getInt()).as("NULLs").isZero();
        LongStream.generate(column::getLong).limit(count).forEach(ids::add);
      }
      KeyRange scanned = result.scanned();
      if (scanned == null) {
        return ids;
      }
      remaining = new KeyRange(scanned.end(), TABLE.end());
    }
  }

  private static ByteString analyze(AnalyzeType type, AnalyzeColumnsReq.Builder columns) {
    AnalyzeReq request = AnalyzeReq.newBuilder().setTp(type).setColReq(columns).build();
    return withinQuota(() ->
        Analyze.collect(
            request, List.of(TABLE), LARGE_ROWS, Clock.system(), new Random(1), () -> {}));
  }

  private static AnalyzeColumnsReq.Builder columns() {
    return AnalyzeColumnsReq.newBuilder().addColumnsInfo(column(2, MysqlType.BLOB));
  }

  /** Creates a table whose blobs sort in ID order. */
  private static MemoryRows table(int rows, int valueBytes) {
    return table(rows, _ -> valueBytes);
  }

  private static MemoryRows table(int rows, IntUnaryOperator valueBytesOfRow) {
    MemoryRows table = new MemoryRows();
    for (int id = 0; id < rows; id++) {
      int valueBytes = valueBytesOfRow.applyAsInt(id);
      byte[] blob = ByteBuffer.allocate(Math.max(valueBytes, Integer.BYTES)).putInt(id).array();
      ByteWriter row = new ByteWriter().writeByte(VAR_INT).writeSignedVarint(2);
      table.put(key(id), row.writeByte(COMPACT_BYTES).writeCompactBytes(blob).toByteArray());
    }
    return table;
  }

  private static DAGRequest.Builder plan(Executor... executors) {
    TableScan.Builder scan =
        TableScan.newBuilder()
            .setTableId(1)
            .addColumns(column(1, MysqlType.LONG_LONG).setPkHandle(true))
            .addColumns(column(2, MysqlType.BLOB));
    return DAGRequest.newBuilder()
        .setEncodeType(EncodeType.TypeChunk)
        .addOutputOffsets(0)
        .addExecutors(Executor.newBuilder().setTp(ExecType.TypeTableScan).setTblScan(scan))
        .addAllExecutors(List.of(executors));
  }

  private static Executor aggregation(ExecType type, Aggregation.Builder aggregation) {
    return Executor.newBuilder().setTp(type).setAggregation(aggregation).build();
  }

  private static Executor topN(TopN.Builder top) {
    top.addOrderBy(ByItem.newBuilder().setExpr(BLOB).setDesc(true));
    return Executor.newBuilder().setTp(ExecType.TypeTopN).setTopN(top).build();
  }

  private static Executor project(Expr second) {
    return Executor.newBuilder()
        .setTp(ExecType.TypeProjection)
        .setProjection(Projection.newBuilder().addExprs(ID).addExprs(second))
        .build();
  }

  private static Expr aggregate(ExprType function, Expr argument) {
    return Expr.newBuilder()
        .setTp(function)
        .setFieldType(argument.getFieldType())
        .addChildren(argument)
        .build();
  }

  private static Expr repeat(Expr text, long times) {
    return call(ScalarFuncSig.Repeat, text, integer(times));
  }

  private static Expr call(ScalarFuncSig function, Expr... arguments) {
    return Expr.newBuilder()
        .setTp(ExprType.ScalarFunc)
        .setSig(function)
        .setFieldType(type(MysqlType.BLOB))
        .addAllChildren(List.of(arguments))
        .build();
  }

  private static Expr integer(long value) {
    return expr(ExprType.Int64, MysqlType.LONG_LONG, value);
  }

  private static Expr expr(ExprType kind, int type, long value) {
    return Expr.newBuilder()
        .setTp(kind)
        .setFieldType(type(type))
        .setVal(ByteString.copyFrom(new ByteWriter().writeComparableLong(value).toByteArray()))
        .build();
  }

  private static FieldType type(int type) {
    return FieldType.newBuilder().setTp(type).setCollate(63).build();
  }

  private static ColumnInfo.Builder column(long id, int type) {
    return ColumnInfo.newBuilder().setColumnId(id).setTp(type).setCollation(63);
  }

  private static List<Long> range(long from, long to) {
    return LongStream.range(from, to).boxed().toList();
  }

  private static byte[] key(long id) {
    return TableKeys.recordKey(1, id);
  }
}
