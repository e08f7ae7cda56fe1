package io.rutile.coprocessor.statistics;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.proto.tipb.AnalyzeColumnsReq;
import io.rutile.proto.tipb.AnalyzeColumnsResp;
import io.rutile.proto.tipb.SampleCollector;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Collects ANALYZE version 1 statistics: a histogram of the handle, and samples and sketches of
 * every other column.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class ColumnStatistics {
  private final TableColumns table;
  private final boolean hasHandle;
  private final int primaryColumns;
  private final EquiDepthHistogram handles;
  private final @Nullable IndexStatistics primary;
  private final List<ColumnCollector> samples = new ArrayList<>();
  private final ByteWriter primaryKeyBuffer = new ByteWriter(QueryMemory.current().fixed());
  private final ByteWriter valueBuffer = new ByteWriter(QueryMemory.current().fixed());

  /** The samples and sketches of one column. */
  private static final class ColumnCollector {
    /** The object overhead of a sample. */
    private static final int SAMPLE_BYTES = 56;

    private final MemoryAccount memory = QueryMemory.current().retained();
    private final long maxSamples;
    private final RandomGenerator random;
    private final DistinctSketch distinct;
    private final @Nullable CountMinSketch counts;
    private final List<ByteString> values = new ArrayList<>();
    private long nulls;
    private long count;
    private long size;

    ColumnCollector(AnalyzeColumnsReq request, RandomGenerator random) {
      this.maxSamples = request.getSampleSize();
      this.random = random;
      this.distinct = new DistinctSketch(request.getSketchSize());
      this.counts = IndexStatistics.sketch(request.getCmsketchDepth(), request.getCmsketchWidth());
    }

    void add(byte[] bytes, int length) {
      count++;
      distinct.add(bytes, 0, length);
      if (counts != null) {
        counts.add(bytes, 0, length);
      }
      size += length - 1;
      if (values.size() < maxSamples) {
        memory.reserve(SAMPLE_BYTES + (long) length);
        values.add(ByteString.copyFrom(bytes, 0, length));
      } else if (maxSamples > 0 && random.nextLong(count) < maxSamples) {
        memory.reserve(length);
        int replaced = random.nextInt(values.size());
        memory.release(values.set(replaced, ByteString.copyFrom(bytes, 0, length)).size());
      }
    }

    SampleCollector toProto() {
      SampleCollector.Builder collector =
          SampleCollector.newBuilder()
              .setNullCount(nulls)
              .setCount(count)
              .setFmSketch(distinct.toProto())
              .addAllSamples(values)
              .setTotalSize(size);
      if (counts != null) {
        collector.setCmSketch(counts.toProto());
      }
      return collector.build();
    }
  }

  /**
   * @param primary the statistics of a clustered table's primary key, whose columns come first
   */
  ColumnStatistics(
      AnalyzeColumnsReq request,
      TableColumns table,
      @Nullable IndexStatistics primary,
      RandomGenerator random) {
    this.table = table;
    this.hasHandle = request.getColumnsInfo(0).getPkHandle();
    this.primaryColumns = request.getPrimaryColumnIdsCount();
    this.handles = new EquiDepthHistogram(request.getBucketSize(), false);
    this.primary = primary;
    for (int i = hasHandle ? 1 : 0; i < table.count(); i++) {
      samples.add(new ColumnCollector(request, random));
    }
  }

  AnalyzeColumnsResp collect(Checkpoint checkpoint) {
    table.read(this::add, checkpoint);
    AnalyzeColumnsResp.Builder response =
        AnalyzeColumnsResp.newBuilder().setPkHist(handles.toProto());
    samples.forEach(column -> response.addCollectors(column.toProto()));
    return response.build();
  }

  private void add(DatumColumn[] datums, int rows) {
    for (int row = 0; row < rows; row++) {
      addRow(datums, row);
    }
  }

  private void addRow(DatumColumn[] datums, int row) {
    int first = hasHandle ? 1 : 0;
    if (hasHandle) {
      handles.add(Arrays.copyOfRange(datums[0].bytes(), datums[0].start(row), datums[0].end(row)));
    }
    if (primary != null) {
      primaryKeyBuffer.clear();
      for (int i = 0; i < primaryColumns; i++) {
        DatumColumn values = datums[first + i];
        primaryKeyBuffer.write(values.bytes(), values.start(row), values.length(row));
      }
      primary.add(new ByteReader(primaryKeyBuffer.toByteArray()), primaryColumns);
    }
    for (int i = first; i < datums.length; i++) {
      addValue(samples.get(i - first), i, datums[i], row);
    }
  }

  private void addValue(ColumnCollector column, int columnIndex, DatumColumn values, int row) {
    if (values.isNull(row)) {
      column.nulls++;
      return;
    }
    valueBuffer.clear();
    if (table.isText(columnIndex)) {
      Datums.writeString(table.sortKey(columnIndex, row), valueBuffer);
    } else {
      Datums.writeCompact(
          new ByteReader(values.bytes(), values.start(row), values.end(row)), valueBuffer);
    }
    column.add(valueBuffer.array(), valueBuffer.size());
  }
}
