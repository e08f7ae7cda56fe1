package io.rutile.engine.rocks;

import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Stalls writes while the memtables of all column families are at their limit. RocksDB's own limit
 * only triggers flushes, and its stall would also count the flushed memtables that a long scan
 * pins. Thread-safe.
 */
final class MemtableLimit {
  /** Reading the size takes RocksDB's mutex, so it is checked only once per this many bytes. */
  private static final long CHECK_INTERVAL_BYTES = 1 << 20;

  private final RocksDB database;
  private final long limitBytes;
  private final AtomicLong uncheckedBytes = new AtomicLong();

  /**
   * @param limitBytes the limit on the total size of the memtables; 0 for none
   */
  MemtableLimit(RocksDB database, long limitBytes) {
    this.database = database;
    this.limitBytes = limitBytes;
  }

  /** The size at which flushes must start, to leave room for the writes during them. */
  static long flushBytes(long limitBytes) {
    return limitBytes / 4 * 3;
  }

  /**
   * Checks whether a write may proceed. A write is stalled only while a flush is running: if
   * flushes are failing, it must reach RocksDB to get the error.
   *
   * @throws RocksDBException with a transient status, if the write has to wait
   */
  void admit(int bytes) throws RocksDBException {
    if (limitBytes == 0 || uncheckedBytes.addAndGet(bytes) < CHECK_INTERVAL_BYTES) {
      return;
    }
    if (database.getLongProperty("rocksdb.num-running-flushes") > 0
        && database.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables") >= limitBytes) {
      String cause = "memtables are at rocksdb.write-buffer-limit";
      throw new RocksDBException(
          cause, new Status(Status.Code.Incomplete, Status.SubCode.None, cause));
    }
    uncheckedBytes.set(0);
  }
}
