package io.rutile.coprocessor.request;

import io.rutile.base.threshold.Threshold;
import io.rutile.proto.tipb.ByItem;
import io.rutile.proto.tipb.DAGRequest;
import io.rutile.proto.tipb.Executor;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A decoded query plan, with a prediction of whether its next run is short enough to run on an
 * event loop. A run is predicted to be short if the plan's cost per row is small for any data, and
 * its last run read few rows. So the first run, which may load functions and time zones, always
 * goes to the read pool.
 *
 * <p>Thread-safe.
 */
final class Plan {
  private static final int MAX_SHORT_RUN_ROWS = Threshold.of(512);
  private static final int MAX_SHORT_RUN_BYTES = Threshold.of(64 << 10);
  private static final int MAX_FUNCTION_CALLS = Threshold.of(16);

  /**
   * Comparison, logic and arithmetic functions and numeric casts, which take at most linear time.
   */
  private static final Pattern CHEAP_NAMES =
      Pattern.compile(
          "(LT|LE|GT|GE|EQ|NE|NullEQ|In|Plus|Minus|Multiply|UnaryNot|Cast(Int|Real|Decimal)As)"
              + "(Int|Real|Decimal)|(LT|LE|GT|GE|EQ|NE|NullEQ|In)(String|Time|Duration)"
              + "|Logical(And|Or)|.*IsNull");

  private static final Set<ScalarFuncSig> CHEAP_FUNCTIONS =
      Arrays.stream(ScalarFuncSig.values())
          .filter(function -> CHEAP_NAMES.matcher(function.name()).matches())
          .collect(Collectors.toUnmodifiableSet());

  private final DAGRequest query;
  private volatile boolean wasLastRunShort;

  /**
   * Whether the cost per row is small. Null until a second request uses the plan, since most plans
   * with constants are used only once.
   */
  private volatile @Nullable Boolean cheap;

  Plan(DAGRequest query) {
    this.query = query;
  }

  DAGRequest query() {
    return query;
  }

  boolean isShort() {
    if (!wasLastRunShort) {
      return false;
    }
    Boolean isCheap = cheap;
    if (isCheap == null) {
      isCheap = isCheap(query.getExecutorsList());
      cheap = isCheap;
    }
    return isCheap;
  }

  /** Records the number of rows and bytes that a run scanned. */
  void onRun(long rows, long bytes) {
    boolean isShort = rows <= MAX_SHORT_RUN_ROWS && bytes <= MAX_SHORT_RUN_BYTES;
    if (wasLastRunShort != isShort) {
      wasLastRunShort = isShort;
    }
  }

  private static boolean isCheap(List<Executor> executors) {
    long functions = 0;
    for (Executor executor : executors) {
      List<Expr> roots;
      switch (executor.getTp()) {
        case TypeTableScan, TypeIndexScan -> roots = List.of();
        case TypeSelection -> roots = executor.getSelection().getConditionsList();
        case TypeProjection -> roots = executor.getProjection().getExprsList();
        case TypeAggregation, TypeStreamAgg ->
            roots =
                Stream.concat(
                        executor.getAggregation().getGroupByList().stream(),
                        executor.getAggregation().getAggFuncList().stream())
                    .toList();
        case TypeLimit ->
            roots =
                Stream.concat(
                        executor.getLimit().getPartitionByList().stream().map(ByItem::getExpr),
                        executor.getLimit().getTruncateKeyExprList().stream())
                    .toList();
        case TypeTopN ->
            roots =
                Stream.concat(
                        executor.getTopN().getPartitionByList().stream(),
                        executor.getTopN().getOrderByList().stream())
                    .map(ByItem::getExpr)
                    .toList();
        default -> {
          return false;
        }
      }
      functions += weight(roots);
    }
    return functions <= MAX_FUNCTION_CALLS;
  }

  /** Counts function calls. A single expensive function counts as more than the limit. */
  private static long weight(List<Expr> expressions) {
    long weight = 0;
    for (Expr expression : expressions) {
      if (expression.getTp() == ExprType.ScalarFunc) {
        weight += CHEAP_FUNCTIONS.contains(expression.getSig()) ? 1 : MAX_FUNCTION_CALLS + 1;
      }
      weight += weight(expression.getChildrenList());
    }
    return weight;
  }
}
