package io.rutile.engine.rocks;

import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.EngineReader;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.Snapshot;

/** RocksDB's options for point lookups, in both read tiers. Thread-safe. */
final class PointReads implements AutoCloseable {
  private final ReadOptions anyTier;
  private final ReadOptions cacheOnly;

  /**
   * @param snapshot the snapshot to read, or null for the current state
   */
  PointReads(@Nullable Snapshot snapshot) {
    anyTier = new ReadOptions().setValueSizeSoftLimit(EngineReader.MAX_MULTI_GET_BYTES);
    if (snapshot != null) {
      anyTier.setSnapshot(snapshot);
    }
    cacheOnly = new ReadOptions(anyTier).setReadTier(ReadTier.BLOCK_CACHE_TIER);
  }

  /** Returns the options for the calling thread's read tier. */
  ReadOptions options() {
    return CacheOnlyReads.isActive() ? cacheOnly : anyTier;
  }

  @Override
  public void close() {
    cacheOnly.close();
    anyTier.close();
  }
}
