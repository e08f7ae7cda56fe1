package io.rutile.coprocessor.exec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.ByteReader;
import io.rutile.base.codec.ByteWriter;
import io.rutile.base.mutant.DrawsThresholds;
import io.rutile.base.mutant.Thresholds;
import io.rutile.base.testing.Seeds;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.corpus.MemoryRows;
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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Random plans over a table of integers, against an evaluator that takes one row at a time. */
class RandomPlansTest {
  private static final int PLANS = 60;
  private static final int TABLE = 7;

  /** The flag before a number in the old row format. */
  private static final int VAR_INT = 8;

  /** Compares rows by their columns, NULL first. */
  private static final Comparator<@Nullable Long> BY_VALUE =
      Comparator.nullsFirst(Comparator.naturalOrder());

  private static final EvalContext CONTEXT = new EvalContext(0, 0, ZoneOffset.UTC, 4, 1 << 26, 64);
  private static final FieldType BIGINT =
      new FieldType(MysqlType.LONG_LONG, 0, 20, 0, 63, "binary", List.of());

  @Seeds(6)
  @DrawsThresholds
  void plansGiveWhatTheirStepsGiveRowByRow(long seed) {
    Thresholds.draw(seed);
    Random random = new Random(seed);
    MemoryRows store = new MemoryRows();
    List<@Nullable Long[]> rows = new ArrayList<>();
    int size = random.nextInt(4) == 0 ? random.nextInt(3) : random.nextInt(3000);
    for (long handle = 0; handle < size; handle++) {
      if (random.nextInt(5) > 0) {
        Long[] row = {handle, value(random, 100), value(random, 4)};
        rows.add(row);
        store.put(key(handle), stored(row));
      }
    }
    for (int i = 0; i < PLANS; i++) {
      new Plan(random, rows).check(store);
    }
  }

  private static @Nullable Long value(Random random, int bound) {
    return random.nextInt(8) == 0 ? null : random.nextLong(-bound, bound);
  }

  private static byte[] key(long handle) {
    return TableKeys.record(TABLE, handle);
  }

  private static byte[] stored(@Nullable Long[] row) {
    ByteWriter out = new ByteWriter();
    for (int column = 1; column < row.length; column++) {
      out.writeByte(VAR_INT).writeSignedVarint(column + 1);
      Long value = row[column];
      if (value == null) {
        out.writeByte(Datums.NIL);
      } else {
        out.writeByte(VAR_INT).writeSignedVarint(value);
      }
    }
    return out.toByteArray();
  }

  /** What an expression gives for a row. */
  private interface Term {
    @Nullable Long of(@Nullable Long[] row);
  }

  private record Formula(Expr expr, Term term) {
    boolean holds(@Nullable Long[] row) {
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
    private int stepsLeft;

    /** Whether the order of the rows is known. */
    private boolean ordered = true;

    /** Whether it can be answered in pages. */
    private boolean resumes = true;

    Plan(Random random, List<@Nullable Long[]> table) {
      this.random = random;
      this.backward = random.nextInt(4) == 0;
      this.rows = new ArrayList<>(backward ? table.reversed() : table);
      TableScan.Builder scan = TableScan.newBuilder().setTableId(TABLE).setDesc(backward);
      for (int id = 1; id <= width; id++) {
        scan.addColumns(
            ColumnInfo.newBuilder()
                .setColumnId(id)
                .setTp(MysqlType.LONG_LONG)
                .setPkHandle(id == 1));
      }
      step(ExecType.TypeTableScan).setTblScan(scan);
      for (stepsLeft = random.nextInt(5); stepsLeft > 0; stepsLeft--) {
        switch (random.nextInt(6)) {
          case 0, 1 -> select();
          case 2 -> project();
          case 3 -> limit();
          case 4 -> sort();
          default -> aggregate(false);
        }
      }
      IntStream.range(0, width).forEach(request::addOutputOffsets);
    }

    private io.rutile.proto.tipb.Executor.Builder step(ExecType type) {
      return request.addExecutorsBuilder().setTp(type);
    }

    private void select() {
      List<Formula> conditions = formulas(1 + random.nextInt(2));
      Selection.Builder selection = Selection.newBuilder();
      conditions.forEach(condition -> selection.addConditions(condition.expr()));
      step(ExecType.TypeSelection).setSelection(selection);
      rows.removeIf(row -> !conditions.stream().allMatch(condition -> condition.holds(row)));
    }

    private void project() {
      List<Formula> columns = formulas(1 + random.nextInt(4));
      Projection.Builder projection = Projection.newBuilder();
      columns.forEach(column -> projection.addExprs(column.expr()));
      step(ExecType.TypeProjection).setProjection(projection);
      rows.replaceAll(row -> values(columns, row));
      width = columns.size();
    }

    /** Unsigned, as in SQL: -1 is more than there ever are. */
    private long limitOfRows() {
      return random.nextInt(10) == 0 ? -1 : 1 + random.nextInt(random.nextBoolean() ? 10 : 2000);
    }

    private List<@Nullable Long[]> first(long count) {
      int kept = Long.compareUnsigned(count, rows.size()) < 0 ? (int) count : rows.size();
      return new ArrayList<>(rows.subList(0, kept));
    }

    private void limit() {
      if (ordered) {
        long count = limitOfRows();
        step(ExecType.TypeLimit).setLimit(Limit.newBuilder().setLimit(count));
        rows = first(count);
        resumes = false;
      }
    }

    /** By all columns, so that only equal rows tie. */
    private void sort() {
      List<Integer> columns = new ArrayList<>(IntStream.range(0, width).boxed().toList());
      Collections.shuffle(columns, random);
      long count = limitOfRows();
      TopN.Builder top = TopN.newBuilder().setLimit(count);
      Comparator<@Nullable Long[]> order = (_, _) -> 0;
      for (int column : columns) {
        boolean down = random.nextBoolean();
        top.addOrderBy(ByItem.newBuilder().setExpr(reference(column).expr()).setDesc(down));
        Comparator<@Nullable Long[]> next = Comparator.comparing(row -> row[column], BY_VALUE);
        order = order.thenComparing(down ? next.reversed() : next);
      }
      step(ExecType.TypeTopN).setTopN(top);
      rows.sort(order);
      rows = first(count);
      ordered = true;
      resumes = false;
      if (random.nextInt(3) == 0) {
        aggregate(columns.subList(0, random.nextInt(width + 1)), true);
      }
    }

    private void aggregate(boolean sorted) {
      aggregate(
          IntStream.range(0, width).filter(column -> random.nextBoolean()).boxed().toList(),
          sorted);
    }

    private void aggregate(List<Integer> groupBy, boolean sorted) {
      List<Formula> keys = groupBy.stream().map(column -> reference(column)).toList();
      List<Formula> inputs = formulas(3);
      Aggregation.Builder aggregation = Aggregation.newBuilder();
      keys.forEach(key -> aggregation.addGroupBy(key.expr()));
      // A count is unsigned, unlike all that is calculated here.
      boolean counts = stepsLeft == 1;
      List<ExprType> functions =
          List.of(counts ? ExprType.Count : ExprType.Max, ExprType.Max, ExprType.Min);
      for (int i = 0; i < functions.size(); i++) {
        aggregation.addAggFunc(
            Expr.newBuilder()
                .setTp(functions.get(i))
                .setFieldType(type())
                .addChildren(inputs.get(i).expr()));
      }
      step(sorted ? ExecType.TypeStreamAgg : ExecType.TypeAggregation).setAggregation(aggregation);
      Map<List<@Nullable Long>, List<@Nullable Long[]>> groups = new LinkedHashMap<>();
      for (Long[] row : rows) {
        groups
            .computeIfAbsent(Arrays.asList(values(keys, row)), key -> new ArrayList<>())
            .add(values(inputs, row));
      }
      rows = new ArrayList<>();
      groups.forEach((key, group) -> {
        List<@Nullable Long> row = new ArrayList<>();
        row.add(counts ? (Long) present(group, 0).count() : largest(group, 0));
        row.add(largest(group, 1));
        row.add(present(group, 2).min(Comparator.naturalOrder()).orElse(null));
        row.addAll(key);
        rows.add(row.toArray(Long[]::new));
      });
      width = functions.size() + keys.size();
      ordered = sorted || keys.isEmpty();
      resumes = false;
    }

    private static @Nullable Long largest(List<@Nullable Long[]> group, int column) {
      return present(group, column).max(Comparator.naturalOrder()).orElse(null);
    }

    private static java.util.stream.Stream<Long> present(List<@Nullable Long[]> group, int column) {
      return group.stream().map(values -> values[column]).filter(Objects::nonNull);
    }

    private static @Nullable Long[] values(List<Formula> formulas, @Nullable Long[] row) {
      return formulas.stream().map(formula -> formula.term().of(row)).toArray(Long[]::new);
    }

    private List<Formula> formulas(int count) {
      return IntStream.range(0, count).mapToObj(i -> formula(2)).toList();
    }

    private Formula formula(int depth) {
      if (depth == 0 || random.nextInt(4) == 0) {
        return random.nextInt(4) == 0 ? constant() : reference(random.nextInt(width));
      }
      Formula a = formula(depth - 1);
      Formula b = formula(depth - 1);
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
          Formula c = formula(depth - 1);
          yield call(ScalarFuncSig.IfInt, row -> (a.holds(row) ? b : c).term().of(row), a, b, c);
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

    private static Term strict(
        Formula a, Formula b, java.util.function.BinaryOperator<Long> operation) {
      return row -> {
        Long x = a.term().of(row);
        Long y = b.term().of(row);
        return x == null || y == null ? null : operation.apply(x, y);
      };
    }

    private static Formula call(ScalarFuncSig name, Term term, Formula... arguments) {
      Expr.Builder expr =
          Expr.newBuilder().setTp(ExprType.ScalarFunc).setSig(name).setFieldType(type());
      for (Formula argument : arguments) {
        expr.addChildren(argument.expr());
      }
      return new Formula(expr.build(), term);
    }

    private Formula constant() {
      Long value = value(random, 5);
      Expr.Builder expr = Expr.newBuilder().setFieldType(type());
      if (value == null) {
        expr.setTp(ExprType.Null);
      } else {
        expr.setTp(ExprType.Int64).setVal(comparable(value));
      }
      return new Formula(expr.build(), row -> value);
    }

    private static Formula reference(int column) {
      return new Formula(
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

    void check(MemoryRows store) {
      List<List<@Nullable Long>> expected =
          new ArrayList<>(rows.stream().map(row -> Arrays.asList(row)).toList());
      List<List<@Nullable Long>> actual = run(store);
      if (!ordered) {
        Comparator<List<@Nullable Long>> order = (_, _) -> 0;
        for (int column = 0; column < width; column++) {
          int place = column;
          order = order.thenComparing(row -> row.get(place), BY_VALUE);
        }
        expected.sort(order);
        actual.sort(order);
      }
      assertEquals(expected, actual, request::toString);
    }

    /** Reads page after page, if the plan allows for it. */
    private List<List<@Nullable Long>> run(MemoryRows store) {
      boolean paged = resumes && random.nextBoolean();
      Query.Page page =
          paged
              ? new Query.Page(
                  1 + random.nextInt(2000), random.nextInt(60_000), random.nextInt(2000))
              : new Query.Page(0, 0, 0);
      List<List<@Nullable Long>> found = new ArrayList<>();
      KeyRange range = new KeyRange(key(0), key(1 << 20));
      while (true) {
        Query.Result result =
            new Query(request.build(), List.of(range), store, page, Clock.system()).run(() -> {});
        assertFalse(result.response().hasError(), () -> result.response() + "for " + request);
        result.response().getChunksList().forEach(chunk -> read(chunk, found));
        KeyRange scanned = result.scanned();
        if (scanned == null) {
          return found;
        }
        range =
            backward
                ? new KeyRange(range.start(), scanned.start())
                : new KeyRange(scanned.end(), range.end());
        if (Arrays.compareUnsigned(range.start(), range.end()) >= 0) {
          return found;
        }
      }
    }

    private void read(Chunk chunk, List<List<@Nullable Long>> found) {
      ByteReader in = new ByteReader(chunk.getRowsData().toByteArray());
      while (in.hasRemaining()) {
        List<@Nullable Long> row = new ArrayList<>();
        for (int column = 0; column < width; column++) {
          Column value = Column.of(EvalType.INT);
          Datums.read(CONTEXT, BIGINT, in, value);
          row.add(value.isNull(0) ? null : value.longAt(0));
        }
        found.add(row);
      }
    }
  }
}
