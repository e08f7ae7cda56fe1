package io.rutile.engine.rocks.scan;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.rocks.ffi.LevelFiles;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Which files have a range's data. To ask RocksDB costs more than a short scan, so the lists of
 * ranges in which many scan are kept as long as RocksDB has the same files.
 *
 * <p>Any thread.
 */
final class FileLists {
  private static final int KEPT_MAX = 4096;

  /** Changes whenever a file or a memtable comes or goes. */
  private static final String VERSION = "rocksdb.current-super-version-number";

  private record Place(int family, KeyRange range) {}

  private record Known(long version, List<LevelFiles> levels) {}

  private final RocksDB database;
  private final ConcurrentMap<Place, Known> kept = new ConcurrentHashMap<>();

  FileLists(RocksDB database) {
    this.database = database;
  }

  /**
   * The levels that have files of that range, newest first, no older than this call.
   *
   * @param upper empty for no bound
   * @param around holds the range if it is given; then there may be files beside the range
   * @throws FallbackException when RocksDB does not tell
   */
  List<LevelFiles> of(
      ColumnFamilyHandle family, byte[] lower, byte[] upper, @Nullable KeyRange around) {
    if (around == null) {
      return read(family, lower, upper);
    }
    // Asked for before the list is read, which so is never older than its version.
    long version = version(family);
    Place place = new Place(family.getID(), around);
    Known known = kept.get(place);
    if (known != null && known.version == version) {
      return known.levels;
    }
    if (kept.size() >= KEPT_MAX) {
      kept.clear();
    }
    List<LevelFiles> levels = read(family, around.start(), around.end());
    kept.put(place, new Known(version, levels));
    return levels;
  }

  private long version(ColumnFamilyHandle family) {
    try {
      return database.getLongProperty(family, VERSION);
    } catch (RocksDBException e) {
      throw new FallbackException("the current version of the SST file set is unknown");
    }
  }

  private List<LevelFiles> read(ColumnFamilyHandle family, byte[] lower, byte[] upper) {
    return LevelFiles.in(database.getNativeHandle(), family.getNativeHandle(), lower, upper);
  }
}
