package io.rutile.coprocessor.statistics;

import com.google.protobuf.ByteString;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.proto.tipb.Bucket;
import io.rutile.proto.tipb.Histogram;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An equi-depth histogram, built from sorted values. When there are too many buckets, adjacent
 * pairs are merged and the bucket depth doubles.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class EquiDepthHistogram {
  /** The object overhead per bucket, including its protobuf message. */
  private static final int BUCKET_BYTES = 256;

  private final MemoryAccount memory = QueryMemory.current().retained();
  private final int bucketsMax;
  private final boolean countsDistinct;
  private List<BucketState> parts = new ArrayList<>();
  private long depth = 1;
  private int longestValue;
  private long reservedBytes;
  private long distinct;

  /** A bucket. Its count is cumulative. */
  private static final class BucketState {
    private byte[] lower;
    private byte[] upper;
    private long count;
    private long repeats;
    private long distinct;

    private BucketState(byte[] value, long count, long distinct) {
      this.lower = value;
      this.upper = value;
      this.count = count;
      this.repeats = 1;
      this.distinct = distinct;
    }
  }

  /**
   * @param countsDistinct whether each bucket counts its distinct values
   */
  EquiDepthHistogram(long buckets, boolean countsDistinct) {
    this.bucketsMax = Math.clamp(buckets, 1, Integer.MAX_VALUE);
    this.countsDistinct = countsDistinct;
  }

  /** Adds a value, which must not be less than any earlier one. */
  void add(byte[] value) {
    BucketState last = parts.isEmpty() ? null : parts.getLast();
    if (last != null && Arrays.equals(last.upper, value)) {
      last.count++;
      last.repeats++;
      return;
    }
    distinct++;
    reserve(value);
    if (parts.size() >= bucketsMax && isLastFull()) {
      mergeNeighbours();
    }
    int step = countsDistinct ? 1 : 0;
    if (isLastFull()) {
      parts.add(new BucketState(value, parts.isEmpty() ? 1 : parts.getLast().count + 1, step));
    } else {
      BucketState open = parts.getLast();
      open.upper = value;
      open.count++;
      open.repeats = 1;
      open.distinct += step;
    }
  }

  /**
   * Reserves memory for one more bucket, assuming that every bound and copy has the maximum length.
   */
  private void reserve(byte[] value) {
    longestValue = Math.max(longestValue, value.length);
    long bytes = (parts.size() + 1) * (BUCKET_BYTES + 4L * longestValue);
    if (bytes > reservedBytes) {
      memory.reserve(bytes - reservedBytes);
      reservedBytes = bytes;
    }
  }

  private boolean isLastFull() {
    if (parts.isEmpty()) {
      return true;
    }
    long before = parts.size() == 1 ? 0 : parts.get(parts.size() - 2).count;
    return parts.getLast().count - before >= depth;
  }

  private void mergeNeighbours() {
    List<BucketState> merged = new ArrayList<>();
    for (int i = 0; i < parts.size(); i += 2) {
      BucketState part = parts.get(i);
      if (i + 1 < parts.size()) {
        BucketState next = parts.get(i + 1);
        next.lower = part.lower;
        next.distinct += part.distinct;
        part = next;
      }
      merged.add(part);
    }
    parts = merged;
    depth *= 2;
  }

  Histogram toProto() {
    Histogram.Builder histogram = Histogram.newBuilder().setNdv(distinct);
    for (BucketState part : parts) {
      histogram.addBuckets(
          Bucket.newBuilder()
              .setRepeats(part.repeats)
              .setCount(part.count)
              .setLowerBound(ByteString.copyFrom(part.lower))
              .setUpperBound(ByteString.copyFrom(part.upper))
              .setNdv(part.distinct));
    }
    return histogram.build();
  }
}
