package io.rutile.store.disk;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.store.disk.DiskActivity.Io;
import java.nio.file.Path;
import java.util.List;

/**
 * Wraps the data engine so that writes wait and retry while the disk is full; see {@link
 * StoreDisk}. Retrying is safe, since every store write must also survive a crash midway. Reads and
 * SST builders are passed through. Writes and syncs are tracked in {@link DiskActivity}.
 */
public final class DiskFullRetryEngine extends ForwardingEngine {
  private final StoreDisk disk;
  private final DiskActivity activity;

  /** Wraps {@code engine}, which the caller still owns and closes. */
  public DiskFullRetryEngine(KvEngine engine, StoreDisk disk, DiskActivity activity) {
    super(engine);
    this.disk = disk;
    this.activity = activity;
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    disk.writeWithRetry(
        () -> activity.run(sync ? Io.DATA_SYNC : Io.DATA, () -> super.write(batch, sync)));
  }

  @Override
  public void sync() {
    disk.writeWithRetry(() -> activity.run(Io.DATA_SYNC, super::sync));
  }

  @Override
  public void flush() {
    disk.writeWithRetry(() -> super.flush());
  }

  @Override
  public void ingest(Cf cf, KeyRange range, List<Path> files, boolean move) {
    disk.writeWithRetry(() -> super.ingest(cf, range, files, move));
  }
}
