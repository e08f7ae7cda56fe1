package io.rutile.engine.rocks;

import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.ReadOptions;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadTier;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/** An iterator's read options and the bounds that they point to. All must outlive the iterator. */
final class CursorOptions {
  /** How a cursor is used. */
  enum Use {
    /** Scans a range, skipping any number of deleted entries. */
    RANGE,
    /** Like {@link #RANGE}, but reused for one range after another. */
    POOLED_RANGE,
    /** Unbounded; a move gives up if it would skip many deleted entries. */
    NEARBY,
    /** Stays within the row of its seek target, and consults Bloom filters. */
    ROW
  }

  /**
   * The number of deleted entries that a move may skip. Beyond that, it is cheaper to create a
   * cursor bounded by the key.
   */
  private static final int NEARBY_SKIPPED_MAX = Threshold.of(64);

  private final org.rocksdb.ReadOptions reads = new org.rocksdb.ReadOptions();
  private final List<AutoCloseable> parts = new ArrayList<>(3);
  private @Nullable IteratorBounds bounds;

  /**
   * @param lower the inclusive lower bound; empty for none
   * @param upper the exclusive upper bound; empty for none
   * @param snapshot the snapshot to read, or null for the current state
   */
  CursorOptions(
      byte[] lower, byte[] upper, ReadOptions options, @Nullable Snapshot snapshot, Use use) {
    parts.add(reads);
    reads.setFillCache(options.fillCache());
    boolean cacheOnly = CacheOnlyReads.isActive();
    if (cacheOnly) {
      reads.setReadTier(ReadTier.BLOCK_CACHE_TIER);
    }
    if (use == Use.NEARBY || cacheOnly) {
      reads.setMaxSkippableInternalKeys(NEARBY_SKIPPED_MAX);
    }
    // Set the seek mode per cursor. RocksDB's prefix_seek_opt_in_only would force total order on
    // row cursors too, which would then read the first block of the level's next file whenever a
    // filter excludes a file.
    reads.setTotalOrderSeek(use != Use.ROW).setPrefixSameAsStart(use == Use.ROW);
    if (snapshot != null) {
      reads.setSnapshot(snapshot);
    }
    if (options.readaheadBytes() > 0) {
      reads.setReadaheadSize(options.readaheadBytes());
    }
    if (use == Use.POOLED_RANGE) {
      bounds = new IteratorBounds(reads);
      parts.add(bounds);
      bounds.set(lower, upper);
      return;
    }
    if (lower.length > 0) {
      reads.setIterateLowerBound(bound(lower));
    }
    if (upper.length > 0) {
      reads.setIterateUpperBound(bound(upper));
    }
  }

  private Slice bound(byte[] key) {
    Slice bound = new Slice(key);
    parts.add(bound);
    return bound;
  }

  /** Returns the mutable bounds of a pooled range cursor, or null for any other cursor. */
  @Nullable IteratorBounds bounds() {
    return bounds;
  }

  org.rocksdb.ReadOptions reads() {
    return reads;
  }

  /** The objects to free after the iterator, in this order. */
  List<AutoCloseable> parts() {
    return parts;
  }
}
