package io.rutile.coprocessor.exec;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.mutant.DrawsThresholds;
import io.rutile.base.mutant.Thresholds;
import io.rutile.base.testing.Seeds;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Aggregation;
import io.rutile.proto.tipb.ByItem;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.Limit;
import io.rutile.proto.tipb.Projection;
import io.rutile.proto.tipb.ScalarFuncSig;
import io.rutile.proto.tipb.SelectResponse;
import io.rutile.proto.tipb.Selection;
import io.rutile.proto.tipb.TableScan;
import io.rutile.proto.tipb.TopN;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs random plans over a changing table of integers, and compares the results with a
 * row-at-a-time evaluator. Several {@linkplain TidbModel TiDB sessions} with random limits run each
 * plan, and share a result cache.
 */
class RandomPlansTest {
  private static final int PLANS = 40;
  private static final int SESSIONS = 5;

  /** Compares rows by their columns, NULL first. */
  private static final Comparator<@Nullable Long> BY_VALUE =
      Comparator.nullsFirst(Comparator.naturalOrder());

  private static final EvalContext CONTEXT = new EvalContext(0, 0, ZoneOffset.UTC, 4, 64);
  private static final FieldType BIGINT =
      new FieldType(MysqlType.LONG_LONG, 0, 20, 0, 63, "binary", List.of());

  @Seeds(6)
  @DrawsThresholds
  void plansAgreeWithRowByRowEvaluation(long seed) {
    Thresholds.draw(seed);
    Random random = new Random(seed);
    int size = random.nextInt(4) == 0 ? random.nextInt(3) : random.nextInt(3000);
    try (VersionedTable table = new VersionedTable()) {
      table.commit(
          LongStream.range(0, size)
              .filter(_ -> random.nextInt(5) > 0)
              .mapToObj(handle -> row(random, handle))
              .toList());
      TidbModel tidb = new TidbModel(table);
      for (int i = 0; i < PLANS; i++) {
        long planSeed = random.nextLong();
        List<KeyRange> ranges = ranges(random, size);
        long firstTs = table.timestamp();
        for (int session = 0; session < SESSIONS; session++) {
          if (random.nextInt(6) == 0) {
            table.commitLeavingLock(row(random, random.nextInt(size + 1)));
          }
          long readTs = random.nextInt(6) == 0 ? firstTs : table.timestamp();
          Plan plan = new Plan(new Random(planSeed), table.rows(readTs, ranges));
          plan.check(tidb, TidbModel.Session.draw(random, plan.merge != null), readTs, ranges);
        }
      }
    }
  }

  private static @Nullable Long[] row(Random random, long handle) {
    return new Long[] {handle, value(random, 100), value(random, 4)};
  }

  /** The whole table, or a few disjoint ranges of which some may hold a single key. */
  private static List<KeyRange> ranges(Random random, int size) {
    if (random.nextBoolean()) {
      return List.of(VersionedTable.range(0, size + 1));
    }
    List<KeyRange> ranges = new ArrayList<>();
    for (long start = 0; start <= size; ) {
      long end = start + 1 + (random.nextInt(8) == 0 ? 0 : random.nextInt(size + 1));
      ranges.add(VersionedTable.range(start, end));
      start = end + random.nextInt(size / 4 + 1);
    }
    return ranges;
  }

  private static @Nullable Long value(Random random, int bound) {
    return random.nextInt(8) == 0 ? null : random.nextLong(-bound, bound);
  }

  /** Evaluates an expression for one row. */
  private interface Evaluator {
    @Nullable Long of(@Nullable Long[] row);
  }

  private record RandomExpr(Expr expr, Evaluator term) {
    boolean isTrue(@Nullable Long[] row) {
      Long value = term.of(row);
      return value != null && value != 0;
    }
  }

  private static final class Plan {
    private final Random random;
    private final DAGRequest.Builder request = DAGRequest.newBuilder();
    private final boolean backward;
    private List<@Nullable Long[]> rows;
    private int width = 3;
    private int remainingExecutors;

    /** Whether the order of the rows is known. */
    private boolean ordered = true;

    /** Whether the plan so far has a limit, sort or aggregation. */
    private boolean hasBlockingExecutor;

    /**
     * How TiDB combines partial results. Null if another executor follows a limit, sort or
     * aggregation. TiDB sends no such plan, so the test runs it without paging or key limits.
     */
    private @Nullable UnaryOperator<List<@Nullable Long[]>> merge = UnaryOperator.identity();

    Plan(Random random, List<@Nullable Long[]> table) {
      this.random = random;
      this.backward = random.nextInt(4) == 0;
      this.rows = new ArrayList<>(backward ? table.reversed() : table);
      TableScan.Builder scan =
          TableScan.newBuilder().setTableId(VersionedTable.ID).setDesc(backward);
      for (int id = 1; id <= width; id++) {
        scan.addColumns(
            ColumnInfo.newBuilder()
                .setColumnId(id)
                .setTp(MysqlType.LONG_LONG)
                .setPkHandle(id == 1));
      }
      addExecutor(ExecType.TypeTableScan).setTblScan(scan);
      for (remainingExecutors = random.nextInt(5); remainingExecutors > 0; remainingExecutors--) {
        switch (random.nextInt(6)) {
          case 0, 1 -> select();
          case 2 -> project();
          case 3 -> limit();
          case 4 -> sort();
          default -> aggregate();
        }
      }
      IntStream.range(0, width).forEach(request::addOutputOffsets);
    }

    private io.rutile.proto.tipb.Executor.Builder addExecutor(ExecType type) {
      if (hasBlockingExecutor) {
        merge = null;
      }
      return request.addExecutorsBuilder().setTp(type);
    }

    private void setFinalStage(UnaryOperator<List<@Nullable Long[]>> finalStage) {
      merge = hasBlockingExecutor ? null : finalStage;
      hasBlockingExecutor = true;
    }

    private void select() {
      List<RandomExpr> conditions = formulas(1 + random.nextInt(2));
      Selection.Builder selection = Selection.newBuilder();
      conditions.forEach(condition -> selection.addConditions(condition.expr()));
      addExecutor(ExecType.TypeSelection).setSelection(selection);
      rows.removeIf(row -> !conditions.stream().allMatch(condition -> condition.isTrue(row)));
    }

    private void project() {
      List<RandomExpr> columns = formulas(1 + random.nextInt(4));
      Projection.Builder projection = Projection.newBuilder();
      columns.forEach(column -> projection.addExprs(column.expr()));
      addExecutor(ExecType.TypeProjection).setProjection(projection);
      rows.replaceAll(row -> values(columns, row));
      width = columns.size();
    }

    /** Unsigned, as in SQL, so -1 means no limit. */
    private long randomLimit() {
      return random.nextInt(10) == 0 ? -1 : 1 + random.nextInt(random.nextBoolean() ? 10 : 2000);
    }

    private static List<@Nullable Long[]> first(List<@Nullable Long[]> rows, long count) {
      int kept = Long.compareUnsigned(count, rows.size()) < 0 ? (int) count : rows.size();
      return new ArrayList<>(rows.subList(0, kept));
    }

    private void limit() {
      if (ordered) {
        long count = randomLimit();
        addExecutor(ExecType.TypeLimit).setLimit(Limit.newBuilder().setLimit(count));
        rows = first(rows, count);
        setFinalStage(partial -> first(partial, count));
      }
    }

    /** Sorts by all columns, so that only equal rows tie. */
    private void sort() {
      List<Integer> columns = new ArrayList<>(IntStream.range(0, width).boxed().toList());
      Collections.shuffle(columns, random);
      long count = randomLimit();
      TopN.Builder top = TopN.newBuilder().setLimit(count);
      Comparator<@Nullable Long[]> order = (_, _) -> 0;
      for (int column : columns) {
        boolean descending = random.nextBoolean();
        top.addOrderBy(ByItem.newBuilder().setExpr(reference(column).expr()).setDesc(descending));
        Comparator<@Nullable Long[]> next = Comparator.comparing(row -> row[column], BY_VALUE);
        order = order.thenComparing(descending ? next.reversed() : next);
      }
      addExecutor(ExecType.TypeTopN).setTopN(top);
      Comparator<@Nullable Long[]> sorted = order;
      UnaryOperator<List<@Nullable Long[]>> topN =
          all -> first(all.stream().sorted(sorted).toList(), count);
      rows = topN.apply(rows);
      ordered = true;
      setFinalStage(topN);
      if (random.nextInt(3) == 0) {
        aggregate(columns.subList(0, random.nextInt(width + 1)), true);
      }
    }

    private void aggregate() {
      aggregate(
          IntStream.range(0, width).filter(column -> random.nextBoolean()).boxed().toList(), false);
    }

    private void aggregate(List<Integer> groupBy, boolean sorted) {
      List<RandomExpr> keys = groupBy.stream().map(column -> reference(column)).toList();
      List<RandomExpr> inputs = formulas(3);
      Aggregation.Builder aggregation = Aggregation.newBuilder();
      keys.forEach(key -> aggregation.addGroupBy(key.expr()));
      // Use COUNT only in the last executor, because its result is unsigned, unlike every other
      // value here.
      boolean useCount = remainingExecutors == 1;
      List<ExprType> functions =
          List.of(useCount ? ExprType.Count : ExprType.Max, ExprType.Max, ExprType.Min);
      for (int i = 0; i < functions.size(); i++) {
        aggregation.addAggFunc(
            Expr.newBuilder()
                .setTp(functions.get(i))
                .setFieldType(type())
                .addChildren(inputs.get(i).expr()));
      }
      // The final stage also merges the separate runs that a stream aggregation emits for a group.
      boolean streaming = sorted || (useCount && !hasBlockingExecutor && random.nextBoolean());
      addExecutor(streaming ? ExecType.TypeStreamAgg : ExecType.TypeAggregation)
          .setAggregation(aggregation);
      Map<List<@Nullable Long>, List<@Nullable Long[]>> groups = new LinkedHashMap<>();
      for (Long[] row : rows) {
        groups
            .computeIfAbsent(Arrays.asList(values(keys, row)), key -> new ArrayList<>())
            .add(values(inputs, row));
      }
      rows = new ArrayList<>();
      groups.forEach((key, group) -> {
        List<@Nullable Long> row = new ArrayList<>();
        row.add(useCount ? (Long) nonNullValues(group, 0).count() : max(group, 0));
        row.add(max(group, 1));
        row.add(nonNullValues(group, 2).min(Comparator.naturalOrder()).orElse(null));
        row.addAll(key);
        rows.add(row.toArray(Long[]::new));
      });
      width = functions.size() + keys.size();
      ordered = sorted || keys.isEmpty();
      setFinalStage(partial -> mergeGroups(partial, useCount));
    }

    /**
     * Merges partial aggregation rows. Their columns are COUNT or MAX, then MAX, MIN and the group
     * key.
     */
    private static List<@Nullable Long[]> mergeGroups(
        List<@Nullable Long[]> partial, boolean useCount) {
      Map<List<@Nullable Long>, List<@Nullable Long[]>> groups = new LinkedHashMap<>();
      for (Long[] row : partial) {
        groups
            .computeIfAbsent(Arrays.asList(row).subList(3, row.length), key -> new ArrayList<>())
            .add(row);
      }
      List<@Nullable Long[]> merged = new ArrayList<>();
      for (List<@Nullable Long[]> group : groups.values()) {
        Long[] row = group.getFirst().clone();
        row[0] = useCount ? nonNullValues(group, 0).reduce(0L, Long::sum) : max(group, 0);
        row[1] = max(group, 1);
        row[2] = nonNullValues(group, 2).min(Comparator.naturalOrder()).orElse(null);
        merged.add(row);
      }
      return merged;
    }

    private static @Nullable Long max(List<@Nullable Long[]> group, int column) {
      return nonNullValues(group, column).max(Comparator.naturalOrder()).orElse(null);
    }

    private static java.util.stream.Stream<Long> nonNullValues(
        List<@Nullable Long[]> group, int column) {
      return group.stream().map(values -> values[column]).filter(Objects::nonNull);
    }

    private static @Nullable Long[] values(List<RandomExpr> formulas, @Nullable Long[] row) {
      return formulas.stream().map(formula -> formula.term().of(row)).toArray(Long[]::new);
    }

    private List<RandomExpr> formulas(int count) {
      return IntStream.range(0, count).mapToObj(i -> formula(2)).toList();
    }

    private RandomExpr formula(int depth) {
      if (depth == 0 || random.nextInt(4) == 0) {
        return random.nextInt(4) == 0 ? constant() : reference(random.nextInt(width));
      }
      RandomExpr a = formula(depth - 1);
      RandomExpr b = formula(depth - 1);
      return switch (random.nextInt(9)) {
        case 0 -> call(ScalarFuncSig.PlusInt, strict(a, b, Long::sum), a, b);
        case 1 -> call(ScalarFuncSig.MinusInt, strict(a, b, (x, y) -> x - y), a, b);
        case 2 -> call(ScalarFuncSig.LTInt, strict(a, b, (x, y) -> x < y ? 1L : 0L), a, b);
        case 3 -> call(ScalarFuncSig.EQInt, strict(a, b, (x, y) -> x.equals(y) ? 1L : 0L), a, b);
        case 4 -> call(ScalarFuncSig.IntIsNull, row -> a.term().of(row) == null ? 1L : 0L, a);
        case 5 ->
            call(
                ScalarFuncSig.IfNullInt,
                row -> {
                  Long value = a.term().of(row);
                  return value == null ? b.term().of(row) : value;
                },
                a,
                b);
        case 6 ->
            call(ScalarFuncSig.LogicalAnd, row -> and(a.term().of(row), b.term().of(row)), a, b);
        case 7 -> {
          RandomExpr c = formula(depth - 1);
          yield call(ScalarFuncSig.IfInt, row -> (a.isTrue(row) ? b : c).term().of(row), a, b, c);
        }
        default -> call(ScalarFuncSig.GEInt, strict(a, b, (x, y) -> x >= y ? 1L : 0L), a, b);
      };
    }

    private static @Nullable Long and(@Nullable Long a, @Nullable Long b) {
      if (Objects.equals(a, 0L) || Objects.equals(b, 0L)) {
        return 0L;
      }
      return a == null || b == null ? null : 1L;
    }

    private static Evaluator strict(
        RandomExpr a, RandomExpr b, java.util.function.BinaryOperator<Long> operation) {
      return row -> {
        Long x = a.term().of(row);
        Long y = b.term().of(row);
        return x == null || y == null ? null : operation.apply(x, y);
      };
    }

    private static RandomExpr call(ScalarFuncSig name, Evaluator term, RandomExpr... arguments) {
      Expr.Builder expr =
          Expr.newBuilder().setTp(ExprType.ScalarFunc).setSig(name).setFieldType(type());
      for (RandomExpr argument : arguments) {
        expr.addChildren(argument.expr());
      }
      return new RandomExpr(expr.build(), term);
    }

    private RandomExpr constant() {
      Long value = value(random, 5);
      Expr.Builder expr = Expr.newBuilder().setFieldType(type());
      if (value == null) {
        expr.setTp(ExprType.Null);
      } else {
        expr.setTp(ExprType.Int64).setVal(comparable(value));
      }
      return new RandomExpr(expr.build(), row -> value);
    }

    private static RandomExpr reference(int column) {
      return new RandomExpr(
          Expr.newBuilder()
              .setTp(ExprType.ColumnRef)
              .setFieldType(type())
              .setVal(comparable(column))
              .build(),
          row -> row[column]);
    }

    private static ByteString comparable(long value) {
      return ByteString.copyFrom(new ByteWriter().writeComparableLong(value).toByteArray());
    }

    private static io.rutile.proto.tipb.FieldType type() {
      return io.rutile.proto.tipb.FieldType.newBuilder()
          .setTp(MysqlType.LONG_LONG)
          .setFlen(20)
          .build();
    }

    void check(TidbModel tidb, TidbModel.Session session, long readTs, List<KeyRange> ranges) {
      List<SelectResponse> responses = tidb.select(session, request.build(), readTs, ranges);
      // A weak read may or may not see a commit whose lock remains, so its result is not checked.
      // It still fills the cache.
      if (responses == null || session.weak()) {
        return;
      }
      List<@Nullable Long[]> actualRows = new ArrayList<>();
      for (SelectResponse response : responses) {
        assertFalse(response.hasError(), () -> response + "for " + request);
        response.getChunksList().forEach(chunk -> read(chunk, actualRows));
      }
      List<List<@Nullable Long>> expected = lists(rows);
      List<List<@Nullable Long>> actual =
          lists(merge == null ? actualRows : merge.apply(actualRows));
      if (!ordered) {
        Comparator<List<@Nullable Long>> order = (_, _) -> 0;
        for (int column = 0; column < width; column++) {
          int index = column;
          order = order.thenComparing(row -> row.get(index), BY_VALUE);
        }
        expected.sort(order);
        actual.sort(order);
      }
      assertIterableEquals(expected, actual, () -> session + " ran " + request);
    }

    private static List<List<@Nullable Long>> lists(List<@Nullable Long[]> rows) {
      return new ArrayList<>(rows.stream().map(row -> Arrays.asList(row)).toList());
    }

    private void read(Chunk chunk, List<@Nullable Long[]> actualRows) {
      ByteReader in = new ByteReader(chunk.getRowsData().toByteArray());
      while (in.hasRemaining()) {
        List<@Nullable Long> row = new ArrayList<>();
        for (int column = 0; column < width; column++) {
          Column value = Column.of(EvalType.INT);
          Datums.read(CONTEXT, BIGINT, in, value);
          row.add(value.isNull(0) ? null : value.longAt(0));
        }
        actualRows.add(row.toArray(Long[]::new));
      }
    }
  }
}
