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
   * A sampled row. It is kept encoded, as a collector with this one sample, because an object for
   * each column would take several times the memory.
   */
  private record Sample(long weight, ByteString encoded) {}

  private final MemoryAccount memory = QueryMemory.current().retained();
  private final TableColumns table;
  private final List<AnalyzeColumnGroup> groups;
  private final long samplesMax;
  private final double rate;
  private final RandomGenerator random;

  /** A min-heap by weight: the lightest row is evicted next. */
  private final PriorityQueue<Sample> reservoir =
      new PriorityQueue<>(Comparator.comparingLong(Sample::weight));

  private final List<ByteString> chosen = new ArrayList<>();
  private final DistinctSketch[] distinct;
  private final long[] nulls;
  private final long[] sizes;
  private final ByteWriter joined = new ByteWriter(QueryMemory.current().fixed());
  private long count;

  RowSamples(AnalyzeColumnsReq request, TableColumns table, RandomGenerator random) {
    this.table = table;
    this.groups = request.getColumnGroupsList();
    this.samplesMax = request.getSampleSize();
    this.rate = request.getSampleRate();
    this.random = random;
    int all = table.count() + groups.size();
    this.distinct = new DistinctSketch[all];
    for (int i = 0; i < all; i++) {
      distinct[i] = new DistinctSketch(request.getSketchSize());
    }
    this.nulls = new long[all];
    this.sizes = new long[all];
  }

  /** Reads all rows and returns the encoded {@link RowSampleCollector}. */
  ByteString collect(Checkpoint checkpoint) {
    table.read(this::add, checkpoint);
    for (int i = 0; i < groups.size(); i++) {
      if (groups.get(i).getColumnOffsetsCount() == 1) {
        int column = (int) groups.get(i).getColumnOffsets(0);
        int group = table.count() + i;
        distinct[group].copy(distinct[column]);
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
      } else if (values.repeats(row)) {
        distinct[column].addAgain();
      } else if (text) {
        byte[] key = table.sortKey(column, row);
        distinct[column].add(key, 0, key.length);
      } else {
        distinct[column].add(values.bytes(), values.start(row), values.end(row));
      }
    }
  }

  /** A group's distinct values are counted as tuples. Its NULLs are not counted. */
  private void addGroup(DatumColumn[] columns, int rows, int place, AnalyzeColumnGroup group) {
    int[] members = group.getColumnOffsetsList().stream().mapToInt(Long::intValue).toArray();
    for (int row = 0; row < rows; row++) {
      joined.clear();
      for (int column : members) {
        DatumColumn values = columns[column];
        sizes[place] += values.length(row) - 1;
        if (table.isText(column) && !values.isNull(row)) {
          joined.write(table.sortKey(column, row));
        } else {
          joined.write(values.bytes(), values.start(row), values.length(row));
        }
      }
      distinct[place].add(joined.array(), 0, joined.size());
    }
  }

  private void sample(DatumColumn[] columns, int row) {
    if (samplesMax <= 0) {
      if (random.nextDouble() < rate) {
        chosen.add(keep(row(columns, row)));
      }
      return;
    }
    long weight = random.nextLong(Long.MAX_VALUE);
    if (reservoir.size() >= samplesMax) {
      Sample least = reservoir.peek();
      if (least != null && least.weight() >= weight) {
        return;
      }
      memory.release(SAMPLE_BYTES + (long) reservoir.remove().encoded().size());
    }
    reservoir.add(new Sample(weight, keep(row(columns, row).setWeight(weight))));
  }

  private ByteString keep(RowSample.Builder row) {
    RowSampleCollector one = RowSampleCollector.newBuilder().addSamples(row).build();
    memory.reserve(SAMPLE_BYTES + (long) one.getSerializedSize());
    return one.toByteString();
  }

  private static RowSample.Builder row(DatumColumn[] columns, int row) {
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
    List<ByteString> parts = new ArrayList<>(chosen);
    reservoir.forEach(sample -> parts.add(sample.encoded()));
    parts.add(Analyze.encode(collector.build()));
    return ByteString.copyFrom(parts);
  }
}
