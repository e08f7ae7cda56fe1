package io.rutile.coprocessor.exec;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.scan.IndexRows;
import io.rutile.coprocessor.scan.RangeScan;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.coprocessor.scan.TableRanges;
import io.rutile.coprocessor.scan.TableRows;
import io.rutile.proto.tipb.Aggregation;
import io.rutile.proto.tipb.ExecType;
import io.rutile.proto.tipb.IndexScan;
import io.rutile.proto.tipb.TableScan;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Builds a request's executors, from the scan upward, and rejects unsupported plans. */
final class PlanBuilder {
  /** The initial memory of an executor, and of each of its columns. */
  private static final long EXECUTOR_BYTES = 16 << 10;

  private static final long COLUMN_BYTES = 512;

  private final Execution execution;
  private final RowStore store;
  private final List<KeyRange> ranges;
  private final boolean paged;
  private final boolean chunkEncoding;
  private final List<@Nullable Executor> executors = new ArrayList<>();
  private @Nullable Executor root;

  /**
   * @param paged whether the response may end early
   * @param chunkEncoding whether the response uses the chunk encoding rather than datums
   */
  PlanBuilder(
      Execution execution,
      RowStore store,
      List<KeyRange> ranges,
      boolean paged,
      boolean chunkEncoding) {
    this.chunkEncoding = chunkEncoding;
    this.execution = execution;
    this.paged = paged;
    this.store = store;
    this.ranges = ranges;
  }

  /**
   * Builds all executors, starting with the scan. An executor's parent is the next executor in the
   * plan, unless it has an explicit parent index. In that case, the executors in between are
   * further children of that parent.
   */
  void build(List<io.rutile.proto.tipb.Executor> plan) {
    if (plan.isEmpty()) {
      throw new PlanException("No executors");
    }
    Executor last = scan(plan.getFirst());
    executors.add(last);
    int parentIndex = parentIndex(plan, 0);
    for (int i = 1; i < plan.size(); i++) {
      if (i < parentIndex) {
        executors.add(null);
        continue;
      }
      last =
          plan.get(i).getTp() == ExecType.TypeIndexLookUp
              ? lookUp(plan, i, last)
              : buildExecutor(plan.get(i), last);
      execution.memory().fixed().reserve(EXECUTOR_BYTES + COLUMN_BYTES * last.schema().size());
      executors.add(last);
      parentIndex = parentIndex(plan, i);
    }
    root = last;
  }

  private static int parentIndex(List<io.rutile.proto.tipb.Executor> plan, int index) {
    int parent = plan.get(index).getParentIdx();
    if (parent == 0) {
      return index + 1;
    }
    if (parent <= index || parent >= plan.size()) {
      throw new PlanException("Invalid parent index: " + parent + " for executor at " + index);
    }
    return parent;
  }

  /** The executors by plan index; null for an entry that was not built as its own executor. */
  List<@Nullable Executor> executors() {
    return executors;
  }

  /** The scan at the bottom of the plan. */
  RangeScan scan() {
    return ((Scan) Objects.requireNonNull(executors.getFirst())).source();
  }

  Executor root() {
    return Objects.requireNonNull(root);
  }

  private Executor lookUp(List<io.rutile.proto.tipb.Executor> plan, int index, Executor source) {
    boolean hasTableScanChild =
        executors.getLast() == null
            && (index < 2 || executors.get(index - 2) != null)
            && plan.get(index - 1).getTp() == ExecType.TypeTableScan;
    if (!hasTableScanChild) {
      throw new PlanException("IndexLookUp should have one child executor, a TableScan");
    }
    TableScan scan = plan.get(index - 1).getTblScan();
    io.rutile.proto.tipb.IndexLookUp lookUp = plan.get(index).getIndexLookup();
    byte[] keyspace =
        ranges.isEmpty()
            ? Bytes.EMPTY
            : Arrays.copyOf(ranges.getFirst().start(), store.keyPrefix());
    // Page limits count index entries, not table rows, so a paged request leaves the lookups to the
    // client.
    RowStore rowStore = paged ? store::open : store;
    RowsByKey rows = new RowsByKey(execution, new TableRows(scan, store.keyPrefix()));
    executors.set(index - 1, rows);
    return new IndexLookUp(
        execution,
        source,
        lookUp,
        new EntryKeys(execution, source, lookUp, scan, rowStore, keyspace),
        rows);
  }

  private Executor scan(io.rutile.proto.tipb.Executor first) {
    return switch (first.getTp()) {
      case TypeTableScan -> tableScan(first.getTblScan());
      case TypeIndexScan -> indexScan(first.getIdxScan());
      default -> throw new PlanException("Unexpected first executor " + first.getTp());
    };
  }

  private Scan tableScan(TableScan scan) {
    TableRows rows = new TableRows(scan, store.keyPrefix());
    ranges.forEach(range -> TableRanges.check(range, store.keyPrefix()));
    // Keys with an integer handle all have the same length.
    boolean fixedLengthKeys = scan.getPrimaryColumnIdsCount() == 0;
    return new Scan(
        execution,
        new RangeScan(
            store.open(scan.getDesc(), rows.isKeyOnly(), rows.needsCommitTs()),
            ranges,
            scan.getDesc(),
            fixedLengthKeys),
        rows,
        chunkEncoding ? rows.createDirectColumns(execution.context()) : null);
  }

  private Scan indexScan(IndexScan scan) {
    IndexRows rows = new IndexRows(scan, store.keyPrefix());
    ranges.forEach(range -> TableRanges.check(range, store.keyPrefix()));
    return new Scan(
        execution,
        new RangeScan(
            store.open(scan.getDesc(), false, false), ranges, scan.getDesc(), scan.getUnique()),
        rows);
  }

  private Executor buildExecutor(io.rutile.proto.tipb.Executor descriptor, Executor source) {
    return switch (descriptor.getTp()) {
      case TypeSelection ->
          new Selection(execution, source, descriptor.getSelection().getConditionsList());
      case TypeProjection ->
          Projection.of(execution, source, descriptor.getProjection().getExprsList());
      case TypeAggregation, TypeStreamAgg -> aggregation(descriptor, source);
      case TypeLimit -> limit(descriptor.getLimit(), source);
      case TypeTopN -> topN(descriptor.getTopN(), source);
      case TypeTableScan, TypeIndexScan ->
          throw new PlanException("Unexpected non-first executor " + descriptor.getTp());
      default -> throw new PlanException(descriptor.getTp() + " executor not implemented");
    };
  }

  private Executor aggregation(io.rutile.proto.tipb.Executor descriptor, Executor source) {
    Aggregation aggregation = descriptor.getAggregation();
    boolean streaming =
        descriptor.getTp() == ExecType.TypeStreamAgg && aggregation.getGroupByCount() > 0;
    return streaming
        ? new StreamAggregation(
            execution, source, aggregation.getGroupByList(), aggregation.getAggFuncList())
        : new HashAggregation(
            execution, source, aggregation.getGroupByList(), aggregation.getAggFuncList());
  }

  private Executor limit(io.rutile.proto.tipb.Limit limit, Executor source) {
    if (limit.getPartitionByCount() > 0) {
      return new PartitionTopN(
          execution, source, limit.getPartitionByList(), List.of(), rowLimit(limit.getLimit()));
    }
    return limit.getTruncateKeyExprCount() > 0
        ? new RankLimit(
            execution, source, rowLimit(limit.getLimit()), limit.getTruncateKeyExprList())
        : new Limit(execution, source, rowLimit(limit.getLimit()));
  }

  /** A limit is unsigned. Values of 2^63 and above mean no limit. */
  private static long rowLimit(long unsigned) {
    return unsigned < 0 ? Long.MAX_VALUE : unsigned;
  }

  private Executor topN(io.rutile.proto.tipb.TopN topN, Executor source) {
    return topN.getPartitionByCount() > 0
        ? new PartitionTopN(
            execution,
            source,
            topN.getPartitionByList(),
            topN.getOrderByList(),
            rowLimit(topN.getLimit()))
        : new TopN(execution, source, topN.getOrderByList(), rowLimit(topN.getLimit()));
  }
}
