package io.rutile.engine.rowcache;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.BytesHash;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.CachedRows;
import io.rutile.engine.api.Cf;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.batch.WriteTracker;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An off-heap cache of frequently read rows, by CF and key without the data prefix.
 *
 * <p>A point get from RocksDB costs one to four microseconds even when every block is cached, for
 * the skip list, index, filter and block searches. A hit here costs a tenth of that, and needs no
 * other thread. The price is that every write must invalidate its row, and register itself in
 * {@link WriteMarks}.
 *
 * <p>Once the cache is a quarter full, a row is admitted only the second time it is offered, as
 * tracked by a small table of hashes, so that keys that are read once take little space.
 *
 * <p>A hit is always current. A write invalidates the row before the engine has the new value, and
 * the row's mark (a record of its in-flight and latest writes, shared by rows with similar hashes)
 * keeps out values that were read before the write ended. A put to a cached RawKV row then writes
 * the new value through, unless it overlapped with another write that shares the mark.
 *
 * <p>Rows are indexed by hash, so a change to a key range cannot invalidate them directly. Lookups
 * in the range miss until {@link #purge} has scanned all rows. Thread-safe.
 */
public final class RowCache implements CachedRows, WriteTracker {
  /** Larger rows are not cached: copying them costs more than the lookup. */
  private static final int MAX_ROW_BYTES = Threshold.of(4 << 10);

  /** The expected size of a row, which sizes the admission table. */
  private static final int EXPECTED_ROW_BYTES = 128;

  private static final int MAX_ADMISSION_SLOTS = 1 << 24;
  private static final int MIN_SHARD_BYTES = 1 << 20;
  private static final int MAX_SHARDS = 64;

  /** With more stale ranges than this, the whole cache is dropped instead. */
  private static final int MAX_STALE_RANGES = Threshold.of(1024);

  /** The number of bytes that one call of {@link #purge} examines. */
  private static final int PURGE_BYTES = Threshold.of(16 << 20);

  /**
   * The ranges whose cached rows are outdated.
   *
   * @param purging the ranges that the current pass over the shards drops
   * @param waiting the ranges that have changed since that pass began
   */
  private record Stale(StaleRanges purging, StaleRanges waiting) {}

  /** Written under {@code this}. */
  private volatile Stale stale = new Stale(StaleRanges.NONE, StaleRanges.NONE);

  /** Guarded by {@link #shards}. */
  private int nextToPurge;

  private final WriteMarks marks = new WriteMarks();
  private final RowShard[] shards;

  /** The admission table: a one-byte tag per recently offered row, indexed by other hash bits. */
  private final byte[] offeredOnce;

  /**
   * @param capacityBytes the off-heap memory for rows; the hash tables take another 12 to 25 bytes
   *     per row
   */
  public RowCache(long capacityBytes) {
    int count = Integer.highestOneBit(Math.clamp(capacityBytes / MIN_SHARD_BYTES, 1, MAX_SHARDS));
    this.shards = new RowShard[count];
    Arrays.setAll(shards, i -> new RowShard(marks, capacityBytes / count, RowPage::new));
    this.offeredOnce =
        new byte
            [Integer.highestOneBit(
                Math.clamp(capacityBytes / EXPECTED_ROW_BYTES, 1, MAX_ADMISSION_SLOTS))];
  }

  @Override
  public long sizeBytes() {
    return Arrays.stream(shards).mapToLong(RowShard::bytes).sum();
  }

  /**
   * Returns the logical time to pass to {@link #offer}. Call it before taking the snapshot that the
   * rows are read from.
   */
  public long now() {
    return marks.now();
  }

  WriteMarks marks() {
    return marks;
  }

  @Override
  public @Nullable CachedRow find(Cf cf, byte[] key) {
    Stale ranges =
        stale; // Read this first: a stale range is removed only after its rows have been purged.
    if (ranges.purging.overlapsRow(key) || ranges.waiting.overlapsRow(key)) {
      return null;
    }
    long hash = BytesHash.of(key);
    return shardOf(hash).find(hash, cf, key);
  }

  /**
   * Offers a row that was read from a snapshot.
   *
   * @param time the value of {@link #now} before the snapshot was taken
   */
  public void offer(long time, Cf cf, byte[] key, CachedRow row) {
    long hash = BytesHash.of(key);
    if (key.length + row.value().length <= MAX_ROW_BYTES
        && (shardOf(hash).isMostlyEmpty() || wasOfferedBefore(hash))) {
      shardOf(hash).offer(time, /* byWriter= */ false, hash, cf, key, row);
    }
  }

  @Override
  public Pending beginWrite(EncodedBatch batch) {
    TouchedRows touched = new TouchedRows(batch);
    batch.forEachInPlace(touched);
    if (touched.touchesAllRows) {
      return beginAll();
    }
    Pending ranges = touched.ranges.isEmpty() ? Pending.NONE : beginRanges(touched.ranges);
    long startTime = marks.now();
    for (int i = 0; i < touched.count; i++) {
      if (!beginRow(touched.hashes[i])) {
        touched.puts[i] = null;
      }
    }
    return succeeded -> {
      try {
        if (succeeded) {
          writeThrough(touched, startTime);
        }
      } finally {
        ranges.end(succeeded);
        long time = marks.tick();
        for (int i = 0; i < touched.count; i++) {
          marks.end(touched.hashes[i], time);
        }
      }
    };
  }

  /**
   * Caches the new values of rows that were cached before. A row that the batch changes twice
   * counts as having two writes in flight, and so is not cached.
   */
  private void writeThrough(TouchedRows touched, long startTime) {
    for (int i = 0; i < touched.count; i++) {
      TouchedRows.Put put = touched.puts[i];
      if (put != null && put.sizeBytes() <= MAX_ROW_BYTES) {
        long hash = touched.hashes[i];
        shardOf(hash)
            .offer(startTime, /* byWriter= */ true, hash, Cf.DEFAULT, put.key(), put.row());
      }
    }
  }

  /**
   * Even a range with no data may have cached rows, because compactions drop expired rows without
   * reporting them.
   */
  @Override
  public Pending beginFileChange(Cf cf, KeyRange range) {
    return range.equals(KeyRange.ALL) ? beginAll() : beginRanges(List.of(range));
  }

  private synchronized Pending beginRanges(List<KeyRange> ranges) {
    StaleRanges waiting = stale.waiting;
    if (waiting.size() + ranges.size() > MAX_STALE_RANGES) {
      return beginAll();
    }
    for (KeyRange range : ranges) {
      waiting = waiting.with(range);
    }
    marks.beginRanges();
    stale = new Stale(stale.purging, waiting);
    return succeeded -> marks.endRanges(marks.tick());
  }

  /**
   * Drops cached rows that lie in stale ranges, examining a bounded part of the cache per call.
   * Called periodically.
   */
  public void purge() {
    synchronized (shards) {
      if (stale.purging.size() == 0) {
        beginPass();
      }
      StaleRanges ranges = stale.purging;
      for (long bytes = 0;
          ranges.size() > 0 && nextToPurge < shards.length && bytes < PURGE_BYTES;
          nextToPurge++) {
        shards[nextToPurge].purge(ranges);
        bytes += shards[nextToPurge].bytes();
      }
      if (nextToPurge == shards.length) {
        beginPass();
      }
    }
  }

  private synchronized void beginPass() {
    stale = new Stale(stale.waiting, StaleRanges.NONE);
    nextToPurge = 0;
  }

  /**
   * Begins a write to one row, and invalidates the row. The caller must end the write with {@link
   * WriteMarks#end}. Returns whether the row was cached.
   */
  boolean beginRow(long hash) {
    marks.begin(hash);
    return shardOf(hash).drop(hash);
  }

  private Pending beginAll() {
    marks.beginAll();
    return succeeded -> marks.endAll(marks.tick());
  }

  private RowShard shardOf(long hash) {
    return shards[(int) (hash >>> Integer.SIZE) & shards.length - 1];
  }

  private boolean wasOfferedBefore(long hash) {
    int slot = (int) (hash >>> Byte.SIZE) & offeredOnce.length - 1;
    byte tag = (byte) (hash >>> Integer.SIZE + Byte.SIZE);
    if (offeredOnce[slot] == tag) {
      return true;
    }
    offeredOnce[slot] = tag;
    return false;
  }
}
