package io.rutile.store.rowcache;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.ForwardingBatch;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An engine with a {@link RowCache} beside it: every change that goes through here marks the rows
 * it touches, every snapshot that is taken here knows which of its rows are current. So all writers
 * of the data must go through here, whatever they write; compactions that drop what no reader sees
 * need not.
 *
 * <p>Reads pass unchanged. Any thread may use it; it is closed with the engine below.
 */
public final class RowCachingEngine extends ForwardingEngine {
  private final KvEngine engine;
  private final RowCache rows;
  private final WriteMarks marks;
  private final AtomicLong marked = new AtomicLong();

  public RowCachingEngine(KvEngine engine, RowCache rows) {
    super(engine);
    this.engine = engine;
    this.rows = rows;
    this.marks = rows.marks();
  }

  public RowCache rows() {
    return rows;
  }

  @Override
  public EngineSnapshot snapshot() {
    long before = marks.now();
    return new MarkedSnapshot(engine.snapshot(), rows, before);
  }

  /** Counts once more when the marks are set, so that no snapshot from before is used after. */
  @Override
  public long changes() {
    return engine.changes() + marked.get();
  }

  @Override
  public WriteBatch newWriteBatch() {
    return new MarkedBatch(engine.newWriteBatch());
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    MarkedBatch touching = ForwardingBatch.as(MarkedBatch.class, batch);
    touching.begin(rows);
    try {
      engine.write(touching.batch(), sync);
    } finally {
      touching.end(marks);
      marked.incrementAndGet();
    }
  }

  @Override
  public void deleteFilesInRange(Cf cf, byte[] start, byte[] end) {
    touchingAll(() -> engine.deleteFilesInRange(cf, start, end));
  }

  @Override
  public void ingest(Cf cf, List<Path> files, boolean move) {
    touchingAll(() -> engine.ingest(cf, files, move));
  }

  /** Only rows that exist are cached, so filling an empty range outdates none. */
  @Override
  public void fillEmptyRange(Cf cf, List<Path> files, boolean move) {
    engine.ingest(cf, files, move);
  }

  private void touchingAll(Runnable change) {
    marks.beginAll();
    try {
      change.run();
    } finally {
      marks.endAll(marks.tick());
      marked.incrementAndGet();
    }
  }
}
