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
 * its entries. Even a tiny one pins every WAL file since its first write, so all are flushed once
 * the whole engine is idle. Called within the engine's gate.
 */
final class IdleMemtables {
  private static final Logger LOG = LoggerFactory.getLogger(IdleMemtables.class);

  /** The minimum size of an idle memtable that is worth flushing. */
  static final long BYTES_MIN = 16L << 20;

  /** A memtable is idle if it changes by at most 1% over this many checks. */
  static final int IDLE_CHECKS = 10;

  /** The minimum WAL size that justifies flushing every column family. */
  static final long WAL_BYTES_MIN = 64L << 20;

  /** The engine is idle if a period of {@link #IDLE_CHECKS} adds at most 1/20 of the WAL's size. */
  private static final int WAL_IDLE_SHARE = 20;

  private final RocksDB database;
  private final ColumnFamilyHandle[] families;
  private final long[] entriesBefore;
  private final int[] quietChecks;
  private final LongAdder writtenBytes = new LongAdder();
  private final long maxWalBytes;
  private long walBytes;
  private long checks;

  IdleMemtables(RocksDB database, ColumnFamilyHandle[] families, long maxWalBytes) {
    this.maxWalBytes = maxWalBytes;
    this.database = database;
    this.families = families;
    this.entriesBefore = new long[families.length];
    this.quietChecks = new int[families.length];
  }

  /** Counts a write. May be called from any thread. */
  void onWrite(long bytes) {
    writtenBytes.add(bytes);
  }

  synchronized void check() throws RocksDBException {
    flushIdleFamilies();
    if (++checks % IDLE_CHECKS == 0) {
      releaseWal();
    }
  }

  private void releaseWal() {
    long recent = writtenBytes.sumThenReset();
    walBytes = Math.min(walBytes + recent, maxWalBytes);
    if (walBytes >= WAL_BYTES_MIN && recent <= walBytes / WAL_IDLE_SHARE) {
      walBytes = 0;
      for (ColumnFamilyHandle family : families) {
        beginFlush(family);
      }
    }
  }

  private void flushIdleFamilies() throws RocksDBException {
    for (int i = 0; i < families.length; i++) {
      long entries = database.getLongProperty(families[i], "rocksdb.num-entries-active-mem-table");
      if (Math.abs(entries - entriesBefore[i]) > entries / 100) {
        entriesBefore[i] = entries;
        quietChecks[i] = 0;
      } else if (++quietChecks[i] == IDLE_CHECKS
          && entries > 0
          && bytesAtStake(families[i]) >= BYTES_MIN) {
        beginFlush(families[i]);
      }
    }
  }

  /**
   * Estimates the bytes that a flush would eventually free: the memtable's size, plus the mean
   * on-disk entry size for each of its tombstones.
   */
  private double bytesAtStake(ColumnFamilyHandle family) throws RocksDBException {
    long tombstones = database.getLongProperty(family, "rocksdb.num-deletes-active-mem-table");
    long live = database.getLongProperty(family, "rocksdb.estimate-num-keys");
    long fileBytes = RangeEstimates.allFileBytes(database, family);
    return database.getLongProperty(family, "rocksdb.cur-size-active-mem-table")
        + fileBytes * (tombstones / (double) Math.max(1, live + tombstones));
  }

  private void beginFlush(ColumnFamilyHandle family) {
    try (FlushOptions options =
        new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
      database.flush(options, family);
    } catch (RocksDBException e) {
      LOG.atInfo().addKeyValue("err", e.getMessage()).log("failed to flush an idle memtable");
    }
  }
}
