package io.rutile.store.region;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.proto.metapb.BucketStats;
import io.rutile.region.Buckets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A region's buckets: subranges of similar size, each with read and write statistics. PD and table
 * scans use them where a region is too coarse.
 *
 * <p>The bounds are immutable; a split check creates a new instance with a higher version. A
 * request is counted in the bucket where it starts, and a scan's keys and bytes are spread evenly
 * over the buckets that it covers. Thread-safe; a request that ends while a report is being taken
 * counts in that report or the next.
 */
public final class RegionBuckets {
  private final long epochVersion;
  private final long version;
  private final List<byte[]> bounds;
  private final Buckets published;
  private final byte[][] starts;
  private final AtomicLongArray reads;
  private final AtomicLongArray readKeys;
  private final AtomicLongArray readBytes;
  private final AtomicLongArray writes;
  private final AtomicLongArray writtenBytes;

  /**
   * Creates buckets with empty statistics.
   *
   * @param epochVersion the region's version when the bounds were computed
   * @param version the bucket version, which increases with each change of bounds, across leaders
   * @param bounds the encoded bounds in ascending order, from the region's start key to its end key
   */
  public RegionBuckets(long epochVersion, long version, List<byte[]> bounds) {
    if (bounds.size() < 2) {
      throw new IllegalArgumentException("buckets need at least a start key and an end key");
    }
    this.epochVersion = epochVersion;
    this.version = version;
    this.bounds = List.copyOf(bounds);
    this.published = new Buckets(version, this.bounds);
    this.starts = bounds.subList(0, bounds.size() - 1).toArray(byte[][]::new);
    this.reads = new AtomicLongArray(starts.length);
    this.readKeys = new AtomicLongArray(starts.length);
    this.readBytes = new AtomicLongArray(starts.length);
    this.writes = new AtomicLongArray(starts.length);
    this.writtenBytes = new AtomicLongArray(starts.length);
  }

  public long epochVersion() {
    return epochVersion;
  }

  public List<byte[]> bounds() {
    return bounds;
  }

  /** The version and bounds, as exchanged with clients. */
  public Buckets published() {
    return published;
  }

  public boolean hasSameBounds(List<byte[]> others) {
    return Arrays.deepEquals(bounds.toArray(), others.toArray());
  }

  /**
   * The bucket of the key that starts at {@code offset}. Keys outside the region map to the first
   * or last bucket.
   */
  int indexOf(byte[] key, int offset) {
    int low = 0;
    int high = starts.length - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      byte[] start = starts[middle];
      if (Arrays.compareUnsigned(start, 0, start.length, key, offset, key.length) <= 0) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  /**
   * Counts a read.
   *
   * @param to the exclusive end of the range read; equal to {@code from} for a get, and empty if
   *     unbounded
   */
  public void onRead(byte[] from, byte[] to, long count, long keys, long bytes) {
    int first = indexOf(from, 0);
    int last = to.length == 0 ? starts.length - 1 : Math.max(first, indexOf(to, 0));
    int covered = last - first + 1;
    reads.addAndGet(first, count);
    for (int i = first; i <= last; i++) {
      readKeys.addAndGet(i, keys / covered);
      readBytes.addAndGet(i, bytes / covered);
    }
  }

  /** Counts a put or delete of a data key. */
  public void onWritten(byte[] dataKey, long bytes) {
    int bucket = indexOf(dataKey, 1);
    writes.incrementAndGet(bucket);
    writtenBytes.addAndGet(bucket, bytes);
  }

  /** Returns the statistics since the last call, and resets them. */
  public io.rutile.proto.metapb.Buckets takeReport(long regionId, long periodMillis) {
    BucketStats.Builder stats = BucketStats.newBuilder();
    for (int i = 0; i < starts.length; i++) {
      long written = writes.getAndSet(i, 0);
      stats
          .addReadQps(reads.getAndSet(i, 0))
          .addReadKeys(readKeys.getAndSet(i, 0))
          .addReadBytes(readBytes.getAndSet(i, 0))
          .addWriteQps(written)
          .addWriteKeys(written)
          .addWriteBytes(writtenBytes.getAndSet(i, 0));
    }
    io.rutile.proto.metapb.Buckets.Builder report =
        io.rutile.proto.metapb.Buckets.newBuilder()
            .setRegionId(regionId)
            .setVersion(version)
            .setStats(stats)
            .setPeriodInMs(periodMillis);
    bounds.forEach(bound -> report.addKeys(UnsafeByteOperations.unsafeWrap(bound)));
    return report.build();
  }
}
