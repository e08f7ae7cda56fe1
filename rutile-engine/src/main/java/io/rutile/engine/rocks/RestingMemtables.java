package io.rutile.engine.rocks;

import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flushes a large memtable when the writes that filled it have ended. RocksDB would keep it until
 * it is full, perhaps for days: it takes memory, a start has to replay it, and a scan pays a cache
 * miss for each of its entries. Called within the engine's gate.
 */
final class RestingMemtables {
  private static final Logger LOG = LoggerFactory.getLogger(RestingMemtables.class);

  /** A smaller one is not worth a file. */
  static final long BYTES_MIN = 16L << 20;

  /** A memtable rests when it grows by no more than a hundredth over so many looks. */
  static final int LOOKS = 10;

  private final RocksDB database;
  private final ColumnFamilyHandle[] families;
  private final long[] entriesBefore;
  private final int[] quietLooks;

  RestingMemtables(RocksDB database, ColumnFamilyHandle[] families) {
    this.database = database;
    this.families = families;
    this.entriesBefore = new long[families.length];
    this.quietLooks = new int[families.length];
  }

  synchronized void look() throws RocksDBException {
    for (int i = 0; i < families.length; i++) {
      long entries = database.getLongProperty(families[i], "rocksdb.num-entries-active-mem-table");
      if (Math.abs(entries - entriesBefore[i]) > entries / 100) {
        entriesBefore[i] = entries;
        quietLooks[i] = 0;
      } else if (++quietLooks[i] == LOOKS
          && entries > 0
          && database.getLongProperty(families[i], "rocksdb.cur-size-active-mem-table")
              >= BYTES_MIN) {
        beginFlush(families[i]);
      }
    }
  }

  private void beginFlush(ColumnFamilyHandle family) {
    try (FlushOptions how = new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
      database.flush(how, family);
    } catch (RocksDBException e) {
      LOG.atInfo().addKeyValue("err", e.getMessage()).log("failed to flush an idle memtable");
    }
  }
}
