package io.rutile.engine.rocks.catalog;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.rocks.ffi.LevelFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LevelMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.SstFileReader;
import org.rocksdb.TableProperties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers all questions about a database's SST files, for size estimates, space reclamation and the
 * block reader: which files hold a range, and what is in each.
 *
 * <p>Files are immutable, so their facts are read once. Lists of files are kept until RocksDB's set
 * of files changes, because asking for one costs more than a short scan.
 *
 * <p>Thread-safe; called within the engine's gate.
 */
public final class SstCatalog {
  private static final Logger LOG = LoggerFactory.getLogger(SstCatalog.class);

  /** Enough for 4 TB in files of the default size; about 12 MB of heap. */
  private static final int MAX_FILES = 1 << 16;

  private static final int MAX_LISTS = 4096;

  /** Changes whenever a file or a memtable comes or goes. */
  private static final String VERSION = "rocksdb.current-super-version-number";

  /**
   * The newest timestamp that was seen in a file.
   *
   * @param complete whether all keys were read; otherwise the file may have newer ones
   */
  public record Newest(long timestamp, boolean complete) {
    public boolean isAfter(long other) {
      return Long.compareUnsigned(timestamp, other) > 0;
    }
  }

  /** Each is null until it is first needed. */
  private static final class Facts {
    volatile @Nullable SstSummary summary;
    volatile @Nullable Newest newest;
  }

  private record Place(int family, KeyRange range) {}

  private record Listing(long version, List<LevelFiles> levels) {}

  private final Path directory;
  private final RocksDB database;
  private final Supplier<Options> readerOptions;
  private final Map<Place, Listing> listings = new ConcurrentHashMap<>();
  private final AtomicLong invalidations = new AtomicLong();

  /** Least recently used first. Guarded by {@code this}. */
  private final LinkedHashMap<String, Facts> byName = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * @param readerOptions makes options with the database's environment, which the catalog frees
   */
  public SstCatalog(Path directory, RocksDB database, Supplier<Options> readerOptions) {
    this.directory = directory;
    this.database = database;
    this.readerOptions = readerOptions;
  }

  /**
   * The levels that have files in a range, newest first, no older than the current super version.
   *
   * @param upper empty for no bound
   * @param around a range with frequent scans that contains this one; the list may cover all of it
   */
  public List<LevelFiles> levels(
      ColumnFamilyHandle family, byte[] lower, byte[] upper, @Nullable KeyRange around) {
    // Read before the list, so that a list is never older than its version.
    OptionalLong version = around == null ? OptionalLong.empty() : version(family);
    if (around == null || version.isEmpty()) {
      return list(family, lower, upper);
    }
    Place place = new Place(family.getID(), around);
    Listing known = listings.get(place);
    if (known != null && known.version == version.getAsLong()) {
      return known.levels;
    }
    if (listings.size() >= MAX_LISTS) {
      listings.clear();
    }
    List<LevelFiles> levels = list(family, around.start(), around.end());
    listings.put(place, new Listing(version.getAsLong(), levels));
    return levels;
  }

  /**
   * Makes later calls of {@link #levels} list the files again. For a caller who has learned of a
   * flush from the memtables' properties, which change before the super version does.
   */
  public void invalidateListings() {
    invalidations.incrementAndGet();
  }

  /** Both terms only grow, so the sum changes whenever one does. */
  private OptionalLong version(ColumnFamilyHandle family) {
    try {
      return OptionalLong.of(invalidations.get() + database.getLongProperty(family, VERSION));
    } catch (RocksDBException e) {
      return OptionalLong.empty();
    }
  }

  private List<LevelFiles> list(ColumnFamilyHandle family, byte[] lower, byte[] upper) {
    return LevelFiles.in(database.getNativeHandle(), family.getNativeHandle(), lower, upper);
  }

  /** The sums over the whole files that overlap [start, end). */
  public SstSummary summary(ColumnFamilyHandle family, byte[] start, byte[] end) {
    return list(family, start, end).stream()
        .flatMap(level -> level.runs(start, end).stream())
        .flatMap(List::stream)
        .map(this::summary)
        .reduce(SstSummary.EMPTY, SstSummary::plus);
  }

  /**
   * The files with the most point tombstones, other than those being compacted and those of the
   * last level, whose tombstones RocksDB drops by itself.
   */
  public List<SstFileMetaData> mostTombstones(ColumnFamilyHandle family, int limit) {
    List<LevelMetaData> levels = database.getColumnFamilyMetaData(family).levels();
    return levels.subList(0, levels.size() - 1).stream()
        .flatMap(level -> level.files().stream())
        .filter(file -> file.numDeletions() > 0 && !file.beingCompacted())
        .sorted(Comparator.comparingLong(SstFileMetaData::numDeletions).reversed())
        .limit(limit)
        .toList();
  }

  /** Null until a scan has {@linkplain #setNewest recorded} it. */
  public @Nullable Newest newest(String name) {
    return facts(name).newest;
  }

  public void setNewest(String name, Newest newest) {
    facts(name).newest = newest;
  }

  private synchronized Facts facts(String name) {
    Facts facts = byName.computeIfAbsent(name, _ -> new Facts());
    if (byName.size() > MAX_FILES) {
      byName.pollFirstEntry();
    }
    return facts;
  }

  private SstSummary summary(String name) {
    Facts facts = facts(name);
    SstSummary summary = facts.summary;
    if (summary == null) {
      summary = read(name);
      facts.summary = summary;
    }
    return summary == null ? SstSummary.EMPTY : summary;
  }

  /** RocksJava's {@code getPropertiesOfTablesInRange} returns an object of the wrong class. */
  private @Nullable SstSummary read(String name) {
    try (Options options = readerOptions.get();
        SstFileReader reader = new SstFileReader(options)) {
      Path path = directory.resolve(name);
      reader.open(path.toString());
      TableProperties file = reader.getTableProperties();
      return new SstSummary(
          Files.size(path),
          file.getRawKeySize() + file.getRawValueSize(),
          file.getNumEntries() - file.getNumDeletions());
    } catch (RocksDBException | IOException e) {
      // Usually a compaction has just deleted it. Reads report any other cause.
      LOG.atDebug().addKeyValue("file", name).setCause(e).log("failed to read table properties");
      return null;
    }
  }
}
