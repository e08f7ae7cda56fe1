package io.rutile.region;

import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import org.jspecify.annotations.Nullable;

/**
 * A frozen view of one region. Keys are encoded keys without the engine's data prefix, and only
 * those in [{@link #startKey()}, {@link #endKey()}) exist: cursors are clamped to the region, and a
 * get outside it throws {@link RegionErrorException} with key_not_in_region. Any thread may read
 * it; whoever took it closes it.
 */
public interface RegionSnapshot extends EngineReader, AutoCloseable {
  long regionId();

  /** Encoded first key, inclusive. */
  byte[] startKey();

  /** Encoded end key, exclusive; empty for no bound. */
  byte[] endKey();

  /** Raft term under which this peer leads (or, on a follower, its current term). */
  long term();

  /**
   * Applied Raft index: changes with every write to the region, so it versions the data. The
   * snapshot may hold later entries too.
   */
  long dataVersion();

  /** Index of the very last entry that the snapshot holds; it may cost a read. */
  default long lastIndex() {
    return dataVersion();
  }

  /**
   * Whether max_ts has been synchronised with the oracle since this peer became leader or took in
   * another region.
   */
  boolean maxTsSynced();

  /**
   * What a read found out about the newest state of a row in this snapshot, for others that ask
   * {@link RaftKv#rowCacheReader}; see {@link RowCacheReader} for the keys. Neither array may
   * change any more.
   */
  default void keep(Cf cf, byte[] encodedKey, CachedRow row) {
    // A snapshot of an engine that keeps no rows.
  }

  /** The region's parts; null while it has none. */
  default @Nullable Buckets buckets() {
    return null;
  }

  /** The start_ts of a flashback that the region is in, 0 when it is in none. */
  default long flashbackStartTs() {
    return 0;
  }

  /**
   * Pessimistic lock records that the leader has in memory instead of the lock CF, by encoded key.
   * They never block a read, so only write commands and reads that list locks are shown them.
   */
  default SortedTree<byte[]> unreplicatedLocks() {
    return SortedTree.empty();
  }

  @Override
  void close();
}
