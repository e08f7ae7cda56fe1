package io.rutile.engine.rocks;

import io.rutile.base.file.MarkFile;
import io.rutile.base.text.Texts;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Detects a WAL that has lost synced writes. RocksDB mistakes any corrupt record for a torn tail,
 * and opens without it and all that follows. A store cannot always replay those writes: once they
 * are synced, it drops Raft logs, snapshots and imported SSTs. So after each sync a {@link
 * MarkFile} records RocksDB's sequence number, which recovery must reach again.
 *
 * <p>That number survives a flush as long as the newest write does, so the engine must write no
 * {@code SingleDelete} and no empty range deletion. Thread-safe.
 */
final class WalMark implements AutoCloseable {
  private final Path directory;

  /** Guarded by {@code this}, like {@link #sequence}. */
  private final MarkFile mark;

  private long sequence;

  WalMark(Path directory) {
    this.directory = directory;
    this.mark = new MarkFile(directory, EngineDirectory.WAL_MARK, 1);
  }

  /** Call before a database is created. */
  synchronized void reset() throws IOException {
    mark.delete();
  }

  /**
   * Checks the sequence number that recovery has reached.
   *
   * @throws EngineException of kind CORRUPTION if it is below the synced one
   */
  synchronized void check(long recovered) throws IOException {
    long synced = mark.read().map(numbers -> numbers[0]).orElse(0L);
    if (recovered < synced) {
      throw new EngineException(
          EngineException.Kind.CORRUPTION,
          Texts.format(
              "%s: the WAL is corrupt or missing: it ends at sequence number %d, but was synced up"
                  + " to %d. %s",
              directory, recovered, synced, mark.overrideHint()));
    }
  }

  /** Records that all writes up to this sequence number are durable. */
  synchronized void advance(long synced) {
    if (synced > sequence) {
      sequence = synced;
      mark.write(synced);
    }
  }

  @Override
  public synchronized void close() {
    mark.close();
  }
}
