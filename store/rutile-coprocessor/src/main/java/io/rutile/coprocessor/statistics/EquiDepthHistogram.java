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
  private final int maxBuckets;
  private final boolean countDistinct;
  private List<BucketState> buckets = new ArrayList<>();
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
   * @param countDistinct whether each bucket counts its distinct values
   */
  EquiDepthHistogram(long bucketLimit, boolean countDistinct) {
    this.maxBuckets = Math.clamp(bucketLimit, 1, Integer.MAX_VALUE);
    this.countDistinct = countDistinct;
  }

  /** Adds a value, which must not be less than any earlier one. */
  void add(byte[] value) {
    BucketState last = buckets.isEmpty() ? null : buckets.getLast();
    if (last != null && Arrays.equals(last.upper, value)) {
      last.count++;
      last.repeats++;
      return;
    }
    distinct++;
    reserve(value);
    if (buckets.size() >= maxBuckets && isLastFull()) {
      mergeAdjacentBuckets();
    }
    int step = countDistinct ? 1 : 0;
    if (isLastFull()) {
      buckets.add(
          new BucketState(value, buckets.isEmpty() ? 1 : buckets.getLast().count + 1, step));
    } else {
      BucketState current = buckets.getLast();
      current.upper = value;
      current.count++;
      current.repeats = 1;
      current.distinct += step;
    }
  }

  /**
   * Reserves memory for one more bucket, assuming that all bounds and their copies are as long as
   * the longest value.
   */
  private void reserve(byte[] value) {
    longestValue = Math.max(longestValue, value.length);
    long bytes = (buckets.size() + 1) * (BUCKET_BYTES + 4L * longestValue);
    if (bytes > reservedBytes) {
      memory.reserve(bytes - reservedBytes);
      reservedBytes = bytes;
    }
  }

  private boolean isLastFull() {
    if (buckets.isEmpty()) {
      return true;
    }
    long previousCount = buckets.size() == 1 ? 0 : buckets.get(buckets.size() - 2).count;
    return buckets.getLast().count - previousCount >= depth;
  }

  private void mergeAdjacentBuckets() {
    List<BucketState> merged = new ArrayList<>();
    for (int i = 0; i < buckets.size(); i += 2) {
      BucketState bucket = buckets.get(i);
      if (i + 1 < buckets.size()) {
        BucketState next = buckets.get(i + 1);
        next.lower = bucket.lower;
        next.distinct += bucket.distinct;
        bucket = next;
      }
      merged.add(bucket);
    }
    buckets = merged;
    depth *= 2;
  }

  Histogram toProto() {
    Histogram.Builder histogram = Histogram.newBuilder().setNdv(distinct);
    for (BucketState bucket : buckets) {
      histogram.addBuckets(
          Bucket.newBuilder()
              .setRepeats(bucket.repeats)
              .setCount(bucket.count)
              .setLowerBound(ByteString.copyFrom(bucket.lower))
              .setUpperBound(ByteString.copyFrom(bucket.upper))
              .setNdv(bucket.distinct));
    }
    return histogram.build();
  }
}
