package io.rutile.engine.rocks;

import io.rutile.engine.api.KvEngine;
import io.rutile.engine.rocks.ffi.NativeObjects;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.StampedLock;
import java.util.function.BooleanSupplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Writes to RocksDB, and skips its WAL under a bulk load, which the Raft log has on disk already.
 *
 * <p>Without the WAL, only a flush makes writes durable. A bulk load flushes every few seconds
 * anyway. At lower rates, or when syncs are frequent, flushing for each sync would litter L0 with
 * small files and delay splits and snapshots, so the WAL stays on.
 *
 * <p>Invariant: a crash leaves a prefix of the writes. All column families are flushed together,
 * and the WAL resumes only when every write that skipped it has been flushed.
 *
 * <p>Thread-safe; called within the engine's gate.
 */
final class WalBypass implements AutoCloseable {
  /** Consecutive seconds above the threshold that make a bulk load. */
  static final int BULK_SECONDS = 3;

  /** Consecutive seconds below the threshold that end it. Resuming costs a flush. */
  static final int QUIET_SECONDS = 10;

  /** Syncs keep the WAL on unless this many seconds' worth of the threshold lie between them. */
  private static final int SECONDS_BETWEEN_SYNCS = 16;

  private final RocksDB database;
  private final List<ColumnFamilyHandle> families;
  private final FlushedSequence flushed;
  private final WriteOptions logged = new WriteOptions();
  private final WriteOptions synced = new WriteOptions().setSync(true);
  private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
  private final LongAdder writtenBytes = new LongAdder();

  /** Shared by writes, and exclusive for resuming the WAL. */
  private final StampedLock writes = new StampedLock();

  /** Guarded by {@code this}, like the three below. */
  private int bulkSeconds;

  private int quietSeconds;
  private long bytesSinceSync;
  private long minBytesBetweenSyncs;
  private volatile boolean bulk;
  private volatile boolean bypassed;

  WalBypass(RocksDB database, ColumnFamilyHandle[] families, FlushedSequence flushed) {
    this.database = database;
    this.families = List.of(families);
    this.flushed = flushed;
  }

  void write(WriteBatch batch, long bytes, boolean sync) throws RocksDBException {
    writtenBytes.add(bytes);
    boolean skips;
    long stamp = writes.readLock();
    try {
      skips = bypassed;
      database.write(skips ? unlogged : sync ? synced : logged, batch);
    } finally {
      writes.unlockRead(stamp);
    }
    if (sync) {
      onSync();
      if (skips) {
        flushAndResume();
      }
    }
  }

  void sync() throws RocksDBException {
    onSync();
    if (bypassed) {
      flushAndResume();
    } else {
      database.syncWal();
    }
  }

  /** See {@link KvEngine#syncLazily}. */
  BooleanSupplier syncLazily() throws RocksDBException {
    if (!bypassed) {
      database.syncWal();
    } else if (bulk) {
      long written = database.getLatestSequenceNumber();
      return () -> flushed.covers(written);
    } else {
      flushAndResume();
    }
    return () -> true;
  }

  /** Called before a change of files, which is durable at once and must not overtake writes. */
  void flushUnlogged() throws RocksDBException {
    if (bypassed) {
      flushAndResume();
    }
  }

  /** Writers wait only for the second flush, which has just what they wrote during the first. */
  private void flushAndResume() throws RocksDBException {
    flush(true);
    if (bulk) {
      return;
    }
    long stamp = writes.writeLock();
    try {
      if (bypassed) {
        flush(true);
        bypassed = false;
      }
    } finally {
      writes.unlockWrite(stamp);
    }
  }

  /** Flushes all column families, atomically. */
  void flush(boolean waits) throws RocksDBException {
    long written = database.getLatestSequenceNumber();
    try (FlushOptions how = new FlushOptions().setWaitForFlush(waits).setAllowWriteStall(true)) {
      database.flush(how, families);
    }
    if (waits) {
      flushed.advanceTo(written);
    }
  }

  /**
   * Called once a second.
   *
   * @param thresholdBytes per second; 0 keeps the WAL on
   */
  synchronized void review(long thresholdBytes) {
    long bytes = writtenBytes.sumThenReset();
    bytesSinceSync += bytes;
    minBytesBetweenSyncs = SECONDS_BETWEEN_SYNCS * thresholdBytes;
    bulkSeconds = bytes >= thresholdBytes ? Math.min(bulkSeconds + 1, BULK_SECONDS) : 0;
    quietSeconds = bytes < thresholdBytes ? Math.min(quietSeconds + 1, QUIET_SECONDS) : 0;
    if (thresholdBytes == 0 || quietSeconds == QUIET_SECONDS) {
      bulk = false;
    } else if (bulkSeconds == BULK_SECONDS && bytesSinceSync >= minBytesBetweenSyncs) {
      bulk = true;
      bypassed = true;
    }
  }

  private synchronized void onSync() {
    bulk &= bytesSinceSync >= minBytesBetweenSyncs;
    bytesSinceSync = 0;
  }

  boolean isBypassed() {
    return bypassed;
  }

  @Override
  public void close() {
    NativeObjects.closeAll(List.of(logged, synced, unlogged));
  }
}
