package io.rutile.store.rowcache;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingReader;
import io.rutile.region.HotRow;

/** A snapshot that offers what was read in it to the row cache. Any thread may use it. */
public final class MarkedSnapshot extends ForwardingReader implements EngineSnapshot {
  private final EngineSnapshot snapshot;
  private final RowCache rows;
  private final long time;

  MarkedSnapshot(EngineSnapshot snapshot, RowCache rows, long time) {
    super(snapshot);
    this.snapshot = snapshot;
    this.rows = rows;
    this.time = time;
  }

  /**
   * This snapshot holds {@code row} under that key, without the data prefix; it is kept for other
   * readers if it is still current and looks worth it.
   */
  public void keep(Cf cf, byte[] key, HotRow row) {
    rows.offer(time, cf, key, row);
  }

  @Override
  public void close() {
    snapshot.close();
  }
}
