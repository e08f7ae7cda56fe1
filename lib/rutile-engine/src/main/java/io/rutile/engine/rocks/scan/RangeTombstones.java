package io.rutile.engine.rocks.scan;

import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.batch.EncodedBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Tracks the range tombstones that may be in the memtables of one column family. A memtable
 * iterator does not report them, although they hide keys in SST files. They enter a memtable in two
 * ways:
 *
 * <ul>
 *   <li>By a write. Each range tombstone is recorded here before it is written, and is followed in
 *       its batch by a point tombstone, which RocksDB counts per memtable. When the counts of both
 *       the active and the immutable memtables are zero, every recorded tombstone that was already
 *       written is in an SST file.
 *   <li>By WAL replay, which {@link ReplayedMemtable} tracks.
 * </ul>
 *
 * <p>A scan calls {@link #mayCover} after taking its snapshot and before listing the files. So a
 * tombstone that affects the scan is either reported here, or is in a file that {@link SstFile}
 * rejects. Thread-safe.
 */
final class RangeTombstones {
  /**
   * With more tombstones than this, every range is assumed to be covered, instead of being compared
   * with each tombstone.
   */
  private static final int MAX_COMPARED_TOMBSTONES = Threshold.of(1024);

  /** A range tombstone, recorded before it is written. */
  static final class Tombstone {
    private final byte[] start;
    private final byte[] end;
    private volatile boolean written;

    private Tombstone(byte[] start, byte[] end) {
      this.start = start;
      this.end = end;
    }

    void markWritten() {
      written = true;
    }

    private boolean overlaps(byte[] lower, byte[] upper) {
      return Arrays.compareUnsigned(lower, end) < 0
          && (upper.length == 0 || Arrays.compareUnsigned(start, upper) < 0);
    }
  }

  private final Cf cf;
  private final RocksDB database;
  private final ColumnFamilyHandle cfHandle;
  private final ReplayedMemtable replayed;
  private final List<Tombstone> recorded = new ArrayList<>(); // guarded by this

  RangeTombstones(Cf cf, RocksDB database, ColumnFamilyHandle cfHandle) {
    this.cf = cf;
    this.database = database;
    this.cfHandle = cfHandle;
    this.replayed = new ReplayedMemtable(database, cfHandle);
  }

  /**
   * Records a batch's range tombstones before it is written. The caller marks them as written
   * afterwards.
   */
  List<Tombstone> record(EncodedBatch batch) {
    List<Tombstone> found = new ArrayList<>();
    batch.forEach(
        new EncodedBatch.Visitor() {
          @Override
          public void put(Cf target, byte[] key, byte[] value) {}

          @Override
          public void delete(Cf target, byte[] key) {}

          @Override
          public void deleteRange(Cf target, byte[] start, byte[] end) {
            if (target == cf) {
              found.add(new Tombstone(start, end));
            }
          }
        });
    if (!found.isEmpty()) {
      removeFlushed();
      synchronized (this) {
        recorded.addAll(found);
      }
    }
    return found;
  }

  /** Whether a memtable may hold a range tombstone that overlaps [lower, upper). */
  boolean mayCover(byte[] lower, byte[] upper) {
    return !replayed.isFlushed() || (overlaps(lower, upper) && !removeFlushed());
  }

  private synchronized boolean overlaps(byte[] lower, byte[] upper) {
    if (recorded.size() > MAX_COMPARED_TOMBSTONES) {
      return true;
    }
    for (Tombstone tombstone : recorded) {
      if (tombstone.overlaps(lower, upper)) {
        return true;
      }
    }
    return false;
  }

  /** Drops the written tombstones if the memtables hold no deletions. Returns whether it did. */
  private boolean removeFlushed() {
    Set<Tombstone> written = written();
    if (memtablesHaveDeletions()) {
      return false;
    }
    synchronized (this) {
      recorded.removeAll(written);
    }
    return true;
  }

  private synchronized Set<Tombstone> written() {
    return recorded.stream().filter(tombstone -> tombstone.written).collect(Collectors.toSet());
  }

  /** The active memtable is read first, so one that becomes immutable meanwhile is not missed. */
  private boolean memtablesHaveDeletions() {
    try {
      return database.getLongProperty(cfHandle, "rocksdb.num-deletes-active-mem-table") != 0
          || database.getLongProperty(cfHandle, "rocksdb.num-deletes-imm-mem-tables") != 0;
    } catch (RocksDBException e) {
      return true;
    }
  }
}
