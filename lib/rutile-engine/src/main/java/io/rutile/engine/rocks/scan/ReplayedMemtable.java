package io.rutile.engine.rocks.scan;

import io.rutile.engine.rocks.ffi.RocksErrors;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Tracks whether a column family still has a memtable that was filled by WAL replay, before the
 * {@link BlockReader} was created. RocksDB normally flushes what it replays, but not on a full
 * disk. The range tombstones in such a memtable cannot be detected, so any key may be covered by
 * one until the memtable is flushed.
 *
 * <p>The active memtable's entry count drops only when a new memtable replaces it. Once the count
 * has dropped and no immutable memtable is left, the replayed entries are in SST files.
 * Thread-safe.
 */
final class ReplayedMemtable {
  private final RocksDB database;
  private final ColumnFamilyHandle cfHandle;
  private volatile boolean flushed;
  private long entriesSeen;
  private boolean replaced;

  /** Must be created before the first write to the opened database. */
  ReplayedMemtable(RocksDB database, ColumnFamilyHandle cfHandle) {
    this.database = database;
    this.cfHandle = cfHandle;
    refresh();
  }

  boolean isFlushed() {
    if (!flushed) {
      refresh();
    }
    return flushed;
  }

  private synchronized void refresh() {
    try {
      long entries = database.getLongProperty(cfHandle, "rocksdb.num-entries-active-mem-table");
      replaced |= entries == 0 || entries < entriesSeen;
      entriesSeen = entries;
      if (replaced && database.getLongProperty(cfHandle, "rocksdb.num-immutable-mem-table") == 0) {
        flushed = true;
      }
    } catch (RocksDBException e) {
      throw RocksErrors.translate("failed to read memtable properties", e);
    }
  }
}
