package io.rutile.coprocessor.statistics;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.scan.RangeScan;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.coprocessor.scan.TableRanges;
import io.rutile.proto.tipb.AnalyzeColumnsReq;
import io.rutile.proto.tipb.AnalyzeIndexReq;
import io.rutile.proto.tipb.AnalyzeIndexResp;
import io.rutile.proto.tipb.SampleCollector;
import io.rutile.txn.mvcc.RowBlock;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Collects the statistics of an index or a clustered primary key: a histogram of the values, and
 * sketches of the values and their column prefixes.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class IndexStatistics {
  private static final int BATCH_ROWS = Threshold.of(1024);

  /** The statistics version that has a TopN list. */
  private static final int TOP_N_VERSION = 2;

  /** A value and its frequency. */
  private record TopNEntry(byte[] value, int count) {
    /** The entry's memory, including object overhead and its copy in the response. */
    long bytes() {
      return 128 + 2L * value.length;
    }

    static final Comparator<TopNEntry> ORDER =
        (a, b) ->
            a.count != b.count
                ? Integer.compareUnsigned(a.count, b.count)
                : Arrays.compareUnsigned(a.value, b.value);
  }

  private final MemoryAccount memory = QueryMemory.current().retained();
  private final EquiDepthHistogram histogram;
  private final @Nullable CountMinSketch counts;
  private final DistinctSketch distinct;
  private final boolean hasTopN;
  private final int topNSize;
  private final PriorityQueue<TopNEntry> topN = new PriorityQueue<>(TopNEntry.ORDER);
  private byte[] current = {};
  private int repeats;

  IndexStatistics(AnalyzeIndexReq request) {
    this.hasTopN = request.getVersion() == TOP_N_VERSION;
    this.histogram = new EquiDepthHistogram(request.getBucketSize(), hasTopN);
    this.counts = sketch(request.getCmsketchDepth(), request.getCmsketchWidth());
    this.distinct = new DistinctSketch(request.getSketchSize());
    this.topNSize = request.getTopNSize();
  }

  /** Creates the statistics of a clustered primary key, with the request's size limits. */
  static IndexStatistics ofPrimaryKey(AnalyzeColumnsReq request) {
    return new IndexStatistics(
        AnalyzeIndexReq.newBuilder()
            .setBucketSize(request.getBucketSize())
            .setCmsketchDepth(request.getCmsketchDepth())
            .setCmsketchWidth(request.getCmsketchWidth())
            .setSketchSize(request.getSketchSize())
            .build());
  }

  static @Nullable CountMinSketch sketch(int depth, int width) {
    return depth <= 0 || width <= 0 ? null : new CountMinSketch(depth, width);
  }

  /** Scans all entries in the ranges and returns their statistics. */
  static AnalyzeIndexResp collect(
      AnalyzeIndexReq request,
      boolean commonHandle,
      List<KeyRange> ranges,
      RowStore store,
      Checkpoint checkpoint) {
    IndexStatistics statistics = new IndexStatistics(request);
    int prefix = store.keyPrefix();
    ranges.forEach(range -> TableRanges.check(range, prefix));
    RangeScan scan = new RangeScan(store.open(false, true, false), ranges, false, false);
    RowBlock block = new RowBlock(QueryMemory.current().batch());
    boolean more = true;
    while (more) {
      checkpoint.check();
      block.clear();
      more = scan.fill(block, BATCH_ROWS);
      for (int row = 0; row < block.size(); row++) {
        statistics.add(
            values(block, row, prefix, commonHandle), Math.max(0, request.getNumColumns()));
      }
    }
    return statistics.toProto();
  }

  private static ByteReader values(RowBlock block, int row, int prefix, boolean commonHandle) {
    int start = block.keyStart(row) + prefix;
    int end = block.keyEnd(row);
    if (commonHandle) {
      TableKeys.checkRecord(block.keys(), start, end);
      return new ByteReader(block.keys(), start + TableKeys.PREFIX_BYTES, end);
    }
    TableKeys.checkIndex(block.keys(), start, end);
    return new ByteReader(block.keys(), start + TableKeys.INDEX_PREFIX_BYTES, end);
  }

  /** Adds the first {@code columns} columns of an entry. */
  void add(ByteReader in, int columns) {
    int start = in.position();
    for (int column = 0; column < columns; column++) {
      if (!in.hasRemaining()) {
        throw new PlanException(column + "th column is missing in datum buffer");
      }
      Datums.skip(in);
      if (counts != null) {
        counts.add(in.array(), start, in.position());
      }
    }
    distinct.add(in.array(), start, in.position());
    byte[] value = Arrays.copyOfRange(in.array(), start, in.position());
    histogram.add(value);
    if (hasTopN) {
      count(value);
    }
  }

  private void count(byte[] value) {
    if (repeats > 0 && Arrays.equals(current, value)) {
      repeats++;
      return;
    }
    finishRun();
    current = value;
    repeats = 1;
  }

  private void finishRun() {
    if (repeats > 0) {
      TopNEntry entry = new TopNEntry(current, repeats);
      memory.reserve(entry.bytes());
      topN.add(entry);
      if (topN.size() > topNSize) {
        memory.release(topN.remove().bytes());
      }
    }
  }

  AnalyzeIndexResp toProto() {
    AnalyzeIndexResp.Builder response =
        AnalyzeIndexResp.newBuilder()
            .setHist(histogram.toProto())
            .setCollector(SampleCollector.newBuilder().setFmSketch(distinct.toProto()));
    if (counts != null) {
      if (hasTopN) {
        finishRun();
        topN.forEach(value -> counts.moveToTopN(value.value(), value.count()));
      }
      response.setCms(counts.toProto());
    }
    return response.build();
  }
}
