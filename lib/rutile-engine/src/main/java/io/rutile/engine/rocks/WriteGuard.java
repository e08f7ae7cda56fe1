package io.rutile.engine.rocks;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.crypt.EncryptedFiles;
import io.rutile.engine.rocks.ffi.RocksErrors;
import java.nio.file.Path;
import java.time.Duration;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Performs writes and syncs in a way that lets RocksDB resume after a full disk. RocksDB normally
 * resumes within seconds of space becoming available, but never does in these cases:
 *
 * <ul>
 *   <li>It failed to create a WAL file, which needs space immediately on XFS or with encryption. So
 *       no flush is requested on a full disk.
 *   <li>A writer is waiting in a write stop, at the head of the queue that the recovery needs. So a
 *       stopped write fails instead, and {@link RocksCalls} retries it.
 *   <li>A WAL file was synced during the recovery from a failed append. So an empty synced write
 *       replaces the WAL sync until a write succeeds.
 * </ul>
 *
 * <p>The first and the last case can still occur in a race. If RocksDB still rejects writes long
 * after it could have resumed, they fail with an I/O error, which makes the store exit.
 * Thread-safe.
 */
final class WriteGuard implements AutoCloseable {
  /** RocksDB tries to resume every five seconds. */
  static final Duration RESUME_TIMEOUT = Duration.ofSeconds(30);

  private static final long NEW_WAL_FREE_BYTES = 1 << 20;

  private final Path directory;
  private final RocksDB database;
  private final RocksCalls calls;
  private final boolean encrypted;
  private final LiveOptions options;
  private final WalMark mark;
  private final MemtableLimit memtables;
  private final Clock clock;
  private final WriteOptions unsynced = new WriteOptions().setNoSlowdown(true);
  private final WriteOptions synced = new WriteOptions().setNoSlowdown(true).setSync(true);

  private volatile boolean appendFailed;

  /**
   * Whether every write since {@link #resumableSinceNanos} was rejected although RocksDB could have
   * resumed.
   */
  private volatile boolean resumable;

  private volatile long resumableSinceNanos;

  WriteGuard(
      Path directory,
      RocksDB database,
      RocksCalls calls,
      RocksOptions rocksOptions,
      LiveOptions options,
      Clock clock) {
    this.directory = directory;
    this.database = database;
    this.calls = calls;
    this.encrypted = rocksOptions.files() instanceof EncryptedFiles;
    this.options = options;
    this.mark = rocksOptions.wal();
    this.memtables = new MemtableLimit(database, options.current().dbWriteBufferBytes());
    this.clock = clock;
  }

  void write(byte[] batch, boolean sync) {
    if (encrypted) {
      requireSpaceToFlush(); // Any write may fill a memtable and so start a new WAL file.
    }
    run(
        "write failed",
        () -> {
          memtables.admit(batch.length);
          try (WriteBatch changes = new WriteBatch(batch)) {
            write(changes, sync);
          }
        });
  }

  private void write(WriteBatch changes, boolean sync) throws RocksDBException {
    if (sync) {
      // A lower bound on the synced sequence: concurrent writes may be ordered before this one, but
      // the sync then covers them too.
      long sequence = database.getLatestSequenceNumber() + changes.count();
      database.write(synced, changes);
      mark.advance(sequence);
    } else {
      database.write(unsynced, changes);
    }
    if (appendFailed || resumable) {
      appendFailed = false;
      resumable = false;
    }
  }

  void sync() {
    run("failed to sync", this::syncWal);
  }

  private void syncWal() throws RocksDBException {
    try {
      if (!appendFailed) {
        long sequence = database.getLatestSequenceNumber();
        database.syncWal();
        mark.advance(sequence);
        return;
      }
    } catch (RocksDBException e) {
      if (!RocksErrors.followsFailedAppend(String.valueOf(e.getMessage()))) {
        throw e;
      }
    }
    // A write reports the original error, such as a full disk, or syncs if RocksDB has resumed.
    try (WriteBatch empty = new WriteBatch()) {
      write(empty, true);
    }
  }

  /** Runs a flush, or a call that may start with one. */
  void flush(String errorMessage, RocksCalls.Action action) {
    requireSpaceToFlush();
    calls.run(errorMessage, action);
  }

  boolean hasSpaceToFlush() {
    return freeBytes() >= NEW_WAL_FREE_BYTES;
  }

  private void requireSpaceToFlush() {
    if (!hasSpaceToFlush()) {
      resumable = false;
      throw new EngineException(
          EngineException.Kind.NO_SPACE, directory + ": no disk space to flush");
    }
  }

  private void run(String errorMessage, RocksCalls.Action action) {
    try {
      calls.run(errorMessage, action);
    } catch (EngineException e) {
      if (e.kind() != EngineException.Kind.NO_SPACE) {
        throw e;
      }
      if (String.valueOf(e.getMessage()).contains(".log: ")) {
        appendFailed = true;
      }
      if (isResumeOverdue()) {
        throw new EngineException(
            EngineException.Kind.IO,
            directory + ": RocksDB did not resume after the disk was full; restart the store",
            e);
      }
      throw e;
    }
  }

  private synchronized boolean isResumeOverdue() {
    long now = clock.monotonicNanos();
    if (!resumable) {
      resumableSinceNanos = now;
    }
    resumable = calls.get("failed to read the engine's state", this::couldResume);
    return resumable && now - resumableSinceNanos >= RESUME_TIMEOUT.toNanos();
  }

  /**
   * Whether RocksDB had what it needs to resume. Its error recovery waits for background work to
   * end and for free space, and then flushes every memtable.
   */
  private boolean couldResume() throws RocksDBException {
    long unflushed = database.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables");
    return database.getLongProperty("rocksdb.num-running-compactions") == 0
        && database.getLongProperty("rocksdb.num-running-flushes") == 0
        && freeBytes() >= 2 * (unflushed + options.maxMemtableBytes());
  }

  private long freeBytes() {
    return directory.toFile().getUsableSpace();
  }

  @Override
  public void close() {
    unsynced.close();
    synced.close();
  }
}
