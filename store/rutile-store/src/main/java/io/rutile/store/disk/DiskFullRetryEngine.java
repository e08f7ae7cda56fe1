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
 * The data engine as the store's own threads use it: a change that finds no room on the disk waits
 * for it, see {@link StoreDisk}. Every change of the store may be made again after it has failed,
 * since a crash in its midst has to be survived as well. Reads, and files that are built beside the
 * engine, are as they are. Writes and syncs are tracked in {@link DiskActivity}.
 */
public final class DiskFullRetryEngine extends ForwardingEngine {
  private final StoreDisk disk;
  private final DiskActivity activity;

  /**
   * @param engine belongs to the caller, who closes it
   */
  public DiskFullRetryEngine(KvEngine engine, StoreDisk disk, DiskActivity activity) {
    super(engine);
    this.disk = disk;
    this.activity = activity;
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    disk.persist(() -> activity.run(sync ? Io.DATA_SYNC : Io.DATA, () -> super.write(batch, sync)));
  }

  @Override
  public void sync() {
    disk.persist(() -> activity.run(Io.DATA_SYNC, super::sync));
  }

  @Override
  public void flush() {
    disk.persist(() -> super.flush());
  }

  @Override
  public void ingest(Cf cf, KeyRange range, List<Path> files, boolean move) {
    disk.persist(() -> super.ingest(cf, range, files, move));
  }
}
