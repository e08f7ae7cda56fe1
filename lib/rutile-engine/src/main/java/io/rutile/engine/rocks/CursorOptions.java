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
  enum Kind {
    /** Scans a range, skipping any number of deleted entries. */
    RANGE,
    /** Like {@link #RANGE}, but reused for one range after another. */
    POOLED_RANGE,
    /** Unbounded; a move gives up if it would skip many deleted entries. */
    PREFIX,
    /** Stays within the row of its seek target, and consults Bloom filters. */
    ROW
  }

  /**
   * The number of deleted entries that a move may skip. Beyond that, it is cheaper to create a
   * cursor bounded by the key.
   */
  private static final int MAX_SKIPPED_KEYS = Threshold.of(64);

  private final org.rocksdb.ReadOptions readOptions = new org.rocksdb.ReadOptions();
  private final List<AutoCloseable> resources = new ArrayList<>(3);
  private @Nullable IteratorBounds bounds;

  /**
   * @param lower the inclusive lower bound; empty for none
   * @param upper the exclusive upper bound; empty for none
   * @param snapshot the snapshot to read, or null for the current state
   */
  CursorOptions(
      byte[] lower, byte[] upper, ReadOptions options, @Nullable Snapshot snapshot, Kind kind) {
    resources.add(readOptions);
    readOptions.setFillCache(options.fillCache());
    boolean cacheOnly = CacheOnlyReads.isActive();
    if (cacheOnly) {
      readOptions.setReadTier(ReadTier.BLOCK_CACHE_TIER);
    }
    if (kind == Kind.PREFIX || cacheOnly) {
      readOptions.setMaxSkippableInternalKeys(MAX_SKIPPED_KEYS);
    }
    // Set the seek mode per cursor. RocksDB's prefix_seek_opt_in_only would force total order on
    // row cursors too, which would then read the first block of the level's next file whenever a
    // filter excludes a file.
    readOptions.setTotalOrderSeek(kind != Kind.ROW).setPrefixSameAsStart(kind == Kind.ROW);
    if (snapshot != null) {
      readOptions.setSnapshot(snapshot);
    }
    if (kind == Kind.POOLED_RANGE) {
      bounds = new IteratorBounds(readOptions);
      resources.add(bounds);
      bounds.set(lower, upper);
      return;
    }
    if (lower.length > 0) {
      readOptions.setIterateLowerBound(bound(lower));
    }
    if (upper.length > 0) {
      readOptions.setIterateUpperBound(bound(upper));
    }
  }

  private Slice bound(byte[] key) {
    Slice bound = new Slice(key);
    resources.add(bound);
    return bound;
  }

  /** Returns the mutable bounds of a pooled range cursor, or null for any other cursor. */
  @Nullable IteratorBounds bounds() {
    return bounds;
  }

  org.rocksdb.ReadOptions readOptions() {
    return readOptions;
  }

  /** The objects to free after the iterator, in this order. */
  List<AutoCloseable> resources() {
    return resources;
  }
}
