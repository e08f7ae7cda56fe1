package io.rutile.engine.index;

import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DeadRanges;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.engine.rowcache.RowCache;
import org.jspecify.annotations.Nullable;

/** A snapshot together with the state of each index at that time. Any thread may read it. */
final class IndexedSnapshot extends ForwardingReader implements EngineSnapshot {
  private final EngineSnapshot plain;

  private final DeadRanges deadRanges;
  private final @Nullable RowCache rows;
  private final long rowTime;

  IndexedSnapshot(
      EngineSnapshot plain, DeadRanges deadRanges, @Nullable RowCache rows, long rowTime) {

    super(plain);
    this.plain = plain;

    this.deadRanges = deadRanges;
    this.rows = rows;
    this.rowTime = rowTime;
  }

  @Override
  public DeadRanges deadRanges() {
    return deadRanges;
  }

  @Override
  public void keep(Cf cf, byte[] key, CachedRow row) {
    if (rows != null) {
      rows.offer(rowTime, cf, key, row);
    }
  }

  @Override
  public void close() {

    plain.close();
  }
}
