package io.rutile.coprocessor.statistics;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.proto.tipb.AnalyzeColumnGroup;
import io.rutile.proto.tipb.AnalyzeColumnsReq;
import io.rutile.proto.tipb.RowSample;
import io.rutile.proto.tipb.RowSampleCollector;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.random.RandomGenerator;

/**
 * Collects ANALYZE version 2 statistics: sampled rows, and the NULL count, distinct count and total
 * size of each column and column group.
 *
 * <p>It uses reservoir sampling for a given sample size, and otherwise Bernoulli sampling at a
 * given rate.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class RowSamples {
  /** The object overhead of a sample. */
  private static final int SAMPLE_BYTES = 112;

  /**
   * A sampled row, kept as an encoded {@link RowSampleCollector} with just this sample, because an
   * object for each column would take several times the memory.
   */
  private record Sample(long weight, ByteString encoded) {}

  private final MemoryAccount memory = QueryMemory.current().retained();
  private final TableColumns table;
  private final List<AnalyzeColumnGroup> groups;
  private final long maxSamples;
  private final double rate;
  private final RandomGenerator random;

  /** A min-heap by random weight. The row with the lowest weight is evicted next. */
  private final PriorityQueue<Sample> reservoir =
      new PriorityQueue<>(Comparator.comparingLong(Sample::weight));

  private final List<ByteString> bernoulliSamples = new ArrayList<>();
  private final DistinctSketch[] distinct;
  private final long[] nulls;
  private final long[] sizes;
  private final ByteWriter tupleBuffer = new ByteWriter(QueryMemory.current().fixed());
  private long count;

  RowSamples(AnalyzeColumnsReq request, TableColumns table, RandomGenerator random) {
    this.table = table;
    this.groups = request.getColumnGroupsList();
    this.maxSamples = request.getSampleSize();
    this.rate = request.getSampleRate();
    this.random = random;
    int slots = table.count() + groups.size();
    this.distinct = new DistinctSketch[slots];
    for (int i = 0; i < slots; i++) {
      distinct[i] = new DistinctSketch(request.getSketchSize());
    }
    this.nulls = new long[slots];
    this.sizes = new long[slots];
  }

  /** Reads all rows and returns the encoded {@link RowSampleCollector}. */
  ByteString collect(Checkpoint checkpoint) {
    table.read(this::add, checkpoint);
    for (int i = 0; i < groups.size(); i++) {
      if (groups.get(i).getColumnOffsetsCount() == 1) {
        int column = (int) groups.get(i).getColumnOffsets(0);
        int group = table.count() + i;
        distinct[group].copyFrom(distinct[column]);
        nulls[group] = nulls[column];
        sizes[group] = sizes[column];
      }
    }
    return encode();
  }

  private void add(DatumColumn[] columns, int rows) {
    count += rows;
    for (int column = 0; column < columns.length; column++) {
      addColumn(columns[column], rows, column);
    }
    for (int i = 0; i < groups.size(); i++) {
      if (groups.get(i).getColumnOffsetsCount() != 1) {
        addGroup(columns, rows, table.count() + i, groups.get(i));
      }
    }
    for (int row = 0; row < rows; row++) {
      sample(columns, row);
    }
  }

  private void addColumn(DatumColumn values, int rows, int column) {
    sizes[column] += values.payloadBytes(rows);
    boolean text = table.isText(column);
    for (int row = 0; row < rows; row++) {
      if (values.isNull(row)) {
        nulls[column]++;
      } else if (values.equalsPrevious(row)) {
        distinct[column].repeatLast();
      } else if (text) {
        byte[] key = table.sortKey(column, row);
        distinct[column].add(key, 0, key.length);
      } else {
        distinct[column].add(values.bytes(), values.start(row), values.end(row));
      }
    }
  }

  /** A group's distinct values are counted as tuples. Its NULLs are not counted. */
  private void addGroup(DatumColumn[] columns, int rows, int slot, AnalyzeColumnGroup group) {
    int[] members = group.getColumnOffsetsList().stream().mapToInt(Long::intValue).toArray();
    for (int row = 0; row < rows; row++) {
      tupleBuffer.clear();
      for (int column : members) {
        DatumColumn values = columns[column];
        sizes[slot] += values.length(row) - 1;
        if (table.isText(column) && !values.isNull(row)) {
          tupleBuffer.write(table.sortKey(column, row));
        } else {
          tupleBuffer.write(values.bytes(), values.start(row), values.length(row));
        }
      }
      distinct[slot].add(tupleBuffer.array(), 0, tupleBuffer.size());
    }
  }

  private void sample(DatumColumn[] columns, int row) {
    if (maxSamples <= 0) {
      if (random.nextDouble() < rate) {
        bernoulliSamples.add(encodeAndReserve(toSample(columns, row)));
      }
      return;
    }
    long weight = random.nextLong(Long.MAX_VALUE);
    if (reservoir.size() >= maxSamples) {
      Sample lightest = reservoir.peek();
      if (lightest != null && lightest.weight() >= weight) {
        return;
      }
      memory.release(SAMPLE_BYTES + (long) reservoir.remove().encoded().size());
    }
    reservoir.add(new Sample(weight, encodeAndReserve(toSample(columns, row).setWeight(weight))));
  }

  private ByteString encodeAndReserve(RowSample.Builder row) {
    RowSampleCollector collector = RowSampleCollector.newBuilder().addSamples(row).build();
    memory.reserve(SAMPLE_BYTES + (long) collector.getSerializedSize());
    return collector.toByteString();
  }

  private static RowSample.Builder toSample(DatumColumn[] columns, int row) {
    RowSample.Builder sample = RowSample.newBuilder();
    for (DatumColumn values : columns) {
      sample.addRow(ByteString.copyFrom(values.bytes(), values.start(row), values.length(row)));
    }
    return sample;
  }

  private ByteString encode() {
    RowSampleCollector.Builder collector = RowSampleCollector.newBuilder().setCount(count);
    for (int i = 0; i < distinct.length; i++) {
      collector.addNullCounts(nulls[i]).addFmSketch(distinct[i].toProto()).addTotalSize(sizes[i]);
    }
    List<ByteString> parts = new ArrayList<>(bernoulliSamples);
    reservoir.forEach(sample -> parts.add(sample.encoded()));
    parts.add(Analyze.encode(collector.build()));
    return ByteString.copyFrom(parts);
  }
}
