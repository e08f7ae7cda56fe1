package io.rutile.coprocessor.statistics;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.proto.tipb.CMSketch;
import io.rutile.proto.tipb.CMSketchRow;
import io.rutile.proto.tipb.CMSketchTopN;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A count-min sketch, which estimates how often each value occurs, with an optional TopN list.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class CountMinSketch {
  /** The memory per counter, including its copy in the protobuf message. */
  private static final int COUNTER_BYTES = 3 * Integer.BYTES;

  private static final int ROW_BYTES = 128;

  private final int[][] rows;
  private final CMSketch.Builder proto = CMSketch.newBuilder();

  CountMinSketch(int depth, int width) {
    long rowBytes = Math.min(Integer.MAX_VALUE, ROW_BYTES + (long) COUNTER_BYTES * width);
    QueryMemory.current().retained().reserve(depth * rowBytes);
    this.rows = new int[depth][width];
  }

  void add(byte[] bytes, int from, int to) {
    addCount(bytes, from, to, 1);
  }

  private void addCount(byte[] bytes, int from, int to, long delta) {
    ByteBuffer hash =
        ByteBuffer.wrap(Hashing.murmur3_128().hashBytes(bytes, from, to - from).asBytes())
            .order(ByteOrder.LITTLE_ENDIAN);
    long hash1 = hash.getLong();
    long hash2 = hash.getLong();
    for (int i = 0; i < rows.length; i++) {
      int index = (int) Long.remainderUnsigned(hash1 + hash2 * i, rows[i].length);
      long count = Integer.toUnsignedLong(rows[i][index]) + delta;
      rows[i][index] = (int) Math.clamp(count, 0, 0xffff_ffffL);
    }
  }

  /** Moves a frequent value from the sketch to the TopN list. */
  void moveToTopN(byte[] value, int count) {
    addCount(value, 0, value.length, -Integer.toUnsignedLong(count));
    proto.addTopN(
        CMSketchTopN.newBuilder()
            .setData(ByteString.copyFrom(value))
            .setCount(Integer.toUnsignedLong(count)));
  }

  CMSketch toProto() {
    proto.clearRows();
    for (int[] row : rows) {
      CMSketchRow.Builder counters = CMSketchRow.newBuilder();
      for (int counter : row) {
        counters.addCounters(counter);
      }
      proto.addRows(counters);
    }
    return proto.build();
  }
}
