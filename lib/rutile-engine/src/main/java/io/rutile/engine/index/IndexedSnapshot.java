package io.rutile.engine.index;

import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DeadRanges;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.rowcache.RowCache;
import org.jspecify.annotations.Nullable;

/**
 * An engine snapshot, together with the state of the row cache and the dead-range index at the time
 * it was taken. Any thread may read it.
 */
final class IndexedSnapshot extends ForwardingReader implements EngineSnapshot {
  private final EngineSnapshot delegate;

  private final DeadRanges deadRanges;
  private final @Nullable RowCache rowCache;
  private final long rowCacheTime;

  IndexedSnapshot(
      EngineSnapshot delegate,
      DeadRanges deadRanges,
      @Nullable RowCache rowCache,
      long rowCacheTime) {

    super(delegate);
    this.delegate = delegate;

    this.deadRanges = deadRanges;
    this.rowCache = rowCache;
    this.rowCacheTime = rowCacheTime;
  }

  @Override
  public DeadRanges deadRanges() {
    return deadRanges;
  }

  @Override
  public void offerToRowCache(Cf cf, byte[] key, CachedRow row) {
    if (rowCache != null) {
      rowCache.offer(rowCacheTime, cf, key, row);
    }
  }

  @Override
  public void close() {

    delegate.close();
  }
}
