package io.rutile.engine.rocks;

import java.util.concurrent.atomic.LongAdder;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flushes memtables that have become idle. RocksDB would keep a memtable until it is full, perhaps
 * for days: it takes memory, a restart has to replay it, and a scan pays a cache miss for each of
 * its entries. Even a tiny memtable pins every WAL file since its first write, so all memtables are
 * flushed once the whole engine is idle. The caller must keep the engine open.
 */
final class IdleMemtables {
  private static final Logger LOG = LoggerFactory.getLogger(IdleMemtables.class);

  /** The minimum size of an idle memtable that is worth flushing. */
  static final long MIN_FLUSH_BYTES = 16L << 20;

  /** A memtable is idle if it changes by at most 1% over this many checks. */
  static final int IDLE_CHECKS = 10;

  /** The minimum WAL size that justifies flushing every column family. */
  static final long MIN_WAL_BYTES = 64L << 20;

  /** The engine is idle if a period of {@link #IDLE_CHECKS} adds at most 1/20 of the WAL's size. */
  private static final int WAL_IDLE_DIVISOR = 20;

  private final RocksDB database;
  private final ColumnFamilyHandle[] cfHandles;
  private final long[] previousEntries;
  private final int[] idleChecks;
  private final LongAdder writtenBytes = new LongAdder();
  private final long maxWalBytes;
  private long walBytes;
  private long checks;

  IdleMemtables(RocksDB database, ColumnFamilyHandle[] cfHandles, long maxWalBytes) {
    this.maxWalBytes = maxWalBytes;
    this.database = database;
    this.cfHandles = cfHandles;
    this.previousEntries = new long[cfHandles.length];
    this.idleChecks = new int[cfHandles.length];
  }

  /** Counts a write. May be called from any thread. */
  void onWrite(long bytes) {
    writtenBytes.add(bytes);
  }

  synchronized void check() throws RocksDBException {
    flushIdleCfs();
    if (++checks % IDLE_CHECKS == 0) {
      flushAllIfIdle();
    }
  }

  private void flushAllIfIdle() {
    long recentBytes = writtenBytes.sumThenReset();
    walBytes = Math.min(walBytes + recentBytes, maxWalBytes);
    if (walBytes >= MIN_WAL_BYTES && recentBytes <= walBytes / WAL_IDLE_DIVISOR) {
      walBytes = 0;
      for (ColumnFamilyHandle handle : cfHandles) {
        beginFlush(handle);
      }
    }
  }

  private void flushIdleCfs() throws RocksDBException {
    for (int i = 0; i < cfHandles.length; i++) {
      long entries = database.getLongProperty(cfHandles[i], "rocksdb.num-entries-active-mem-table");
      if (Math.abs(entries - previousEntries[i]) > entries / 100) {
        previousEntries[i] = entries;
        idleChecks[i] = 0;
      } else if (++idleChecks[i] == IDLE_CHECKS
          && entries > 0
          && reclaimableBytes(cfHandles[i]) >= MIN_FLUSH_BYTES) {
        beginFlush(cfHandles[i]);
      }
    }
  }

  /**
   * Estimates the bytes that a flush would eventually free: the memtable's size, plus the mean
   * on-disk entry size for each of its tombstones.
   */
  private double reclaimableBytes(ColumnFamilyHandle handle) throws RocksDBException {
    long tombstones = database.getLongProperty(handle, "rocksdb.num-deletes-active-mem-table");
    long live = database.getLongProperty(handle, "rocksdb.estimate-num-keys");
    long fileBytes = RangeEstimates.allFileBytes(database, handle);
    return database.getLongProperty(handle, "rocksdb.cur-size-active-mem-table")
        + fileBytes * (tombstones / (double) Math.max(1, live + tombstones));
  }

  private void beginFlush(ColumnFamilyHandle handle) {
    try (FlushOptions options =
        new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
      database.flush(options, handle);
    } catch (RocksDBException e) {
      LOG.atInfo().addKeyValue("err", e.getMessage()).log("failed to flush an idle memtable");
    }
  }
}
