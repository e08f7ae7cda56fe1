package io.rutile.region;

import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of one region. Keys are encoded keys without the engine's data prefix, and only those
 * in [{@link #startKey()}, {@link #endKey()}) are visible: cursors are clamped to the region, and a
 * get outside it throws {@link RegionErrorException} with key_not_in_region. Any thread may read
 * it; the caller that took it closes it.
 */
public interface RegionSnapshot extends EngineReader, AutoCloseable {
  long regionId();

  /** Encoded first key, inclusive. */
  byte[] startKey();

  /** Encoded end key, exclusive; empty for no bound. */
  byte[] endKey();

  /** This peer's current Raft term. On the leader, it is the term of its leadership. */
  long term();

  /**
   * The applied Raft index. It changes with every write to the region, so it serves as a version of
   * the data. The snapshot may also include later entries.
   */
  long dataVersion();

  /** Index of the last entry that the snapshot reflects. May cost an engine read. */
  default long lastIndex() {
    return dataVersion();
  }

  /**
   * Whether max_ts has been synced with PD since this peer became leader or merged another region.
   */
  boolean maxTsSynced();

  /**
   * Offers the row cache the latest state of a row in this snapshot; see {@link RowCacheReader} for
   * the key format. The key and the value must not be modified afterwards.
   */
  default void cacheRow(Cf cf, byte[] encodedKey, CachedRow row) {
    // No row cache by default.
  }

  /** The region's buckets, or null if it has none. */
  default @Nullable Buckets buckets() {
    return null;
  }

  /** The start_ts of the flashback in progress, or 0. */
  default long flashbackStartTs() {
    return 0;
  }

  /**
   * The leader's in-memory pessimistic locks, by encoded key. They never block a read, so only
   * write commands and reads that list locks see them.
   */
  default SortedTree<byte[]> unreplicatedLocks() {
    return SortedTree.empty();
  }

  @Override
  void close();
}
