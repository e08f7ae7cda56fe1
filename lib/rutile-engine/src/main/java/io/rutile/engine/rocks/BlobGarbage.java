package io.rutile.engine.rocks;

import io.rutile.engine.api.Cf;
import java.util.EnumSet;
import java.util.Set;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Lets RocksDB's blob GC rewrite all blob files of a column family while their garbage ratio is too
 * high. By default RocksDB rewrites only the oldest quarter of the files. With three files that
 * rounds down to zero, and GC never reaches the garbage in newer files while the oldest files stay
 * live. Thread-safe; the caller must keep the engine open.
 */
final class BlobGarbage {
  static final double AGE_CUTOFF = 0.25;

  private final RocksDB database;
  private final ColumnFamilyHandle[] cfHandles;
  private final Set<Cf> cfsWithFullGc = EnumSet.noneOf(Cf.class);

  BlobGarbage(RocksDB database, ColumnFamilyHandle[] cfHandles) {
    this.database = database;
    this.cfHandles = cfHandles;
  }

  /**
   * Updates each CF's blob GC age cutoff to suit its garbage ratio. Changing the option makes
   * RocksDB schedule the resulting compactions.
   */
  synchronized void updateAgeCutoff(RocksConfig config) throws RocksDBException {
    for (Cf cf : Cf.values()) {
      ColumnFamilyHandle handle = cfHandles[cf.ordinal()];
      long garbage = database.getLongProperty(handle, "rocksdb.live-blob-file-garbage-size");
      long total = database.getLongProperty(handle, "rocksdb.live-blob-file-size");
      boolean tooMuchGarbage = garbage > config.of(cf).titan().discardableRatio() * total;
      if (tooMuchGarbage != cfsWithFullGc.contains(cf)) {
        database.setOptions(
            handle,
            MutableColumnFamilyOptions.builder()
                .setBlobGarbageCollectionAgeCutoff(tooMuchGarbage ? 1 : AGE_CUTOFF)
                .build());
        if (tooMuchGarbage) {
          cfsWithFullGc.add(cf);
        } else {
          cfsWithFullGc.remove(cf);
        }
      }
    }
  }
}
