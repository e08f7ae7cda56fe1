package io.rutile.engine.rocks;

import io.rutile.base.file.MarkFile;
import io.rutile.base.text.Texts;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Detects a WAL that has lost synced writes. RocksDB mistakes any corrupt record for a torn tail,
 * and opens without that record and everything after it. A store cannot always replay those writes:
 * once they are synced, it drops Raft logs, snapshots and imported SSTs. So after each sync, this
 * class records RocksDB's sequence number in a separate {@link MarkFile}, and recovery must reach
 * that number again.
 *
 * <p>RocksDB recovers that sequence number from SST files only if a flush has kept the newest
 * write. So the engine must not write a {@code SingleDelete} or an empty range deletion, which a
 * flush may drop. Thread-safe.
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

  /** Deletes the recorded sequence number. Call before a database is created. */
  synchronized void reset() throws IOException {
    mark.delete();
  }

  /**
   * Checks the sequence number that recovery has reached.
   *
   * @throws EngineException of kind CORRUPTION if it is below the last synced sequence number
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
