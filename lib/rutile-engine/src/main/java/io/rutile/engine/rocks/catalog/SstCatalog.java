package io.rutile.engine.rocks.catalog;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.rocks.ffi.LevelFiles;
import io.rutile.engine.rocks.ffi.LevelFiles.Sst;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.TableProperties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata of a database's SST files, for size estimates, space reclamation and the block
 * reader: which files overlap a range, and what each contains.
 *
 * <p>Files are immutable, so each property is read once and cached.
 *
 * <p>Thread-safe; the caller must keep the engine open.
 */
public final class SstCatalog {
  private static final Logger LOG = LoggerFactory.getLogger(SstCatalog.class);

  /** Enough for 4 TB in files of the default size; about 12 MB of heap. */
  private static final int MAX_FILES = Threshold.of(1 << 16);

  private static final int LAST_LEVEL = 6;
  private static final int PAGE_FILES = Threshold.of(256);

  /** Smaller files are not sampled, because they cannot distort a region's size by much. */
  private static final long MIN_SAMPLED_BYTES = 4 << 20;

  /**
   * A file counts as uniform if every sample's compression ratio is within this factor of the
   * file's mean.
   */
  private static final double UNIFORM_FACTOR = 1.5;

  /**
   * The newest timestamp that was seen in a file.
   *
   * @param complete whether all keys were read; otherwise the file may have newer timestamps
   */
  public record NewestTimestamp(long timestamp, boolean complete) {
    public boolean isAfter(long other) {
      return Long.compareUnsigned(timestamp, other) > 0;
    }
  }

  /** A file's cached properties. Each is null until it is first needed. */
  private static final class CachedProperties {
    volatile @Nullable SstSummary summary;
    volatile @Nullable NewestTimestamp newest;
    volatile @Nullable Boolean uniform;
    volatile @Nullable Long spanBytes;
  }

  @FunctionalInterface
  private interface FileRead<T> {
    T apply(SstFileReader reader) throws RocksDBException, IOException;
  }

  private final Path directory;
  private final RocksDB database;
  private final Supplier<Options> readerOptions;
  private final Map<Integer, List<byte[]>> pageEnds = new ConcurrentHashMap<>();

  /** Least recently used first. Guarded by {@code this}. */
  private final LinkedHashMap<String, CachedProperties> byName =
      new LinkedHashMap<>(16, 0.75f, true);

  /**
   * @param readerOptions creates options with the database's environment, which the catalog frees
   */
  public SstCatalog(Path directory, RocksDB database, Supplier<Options> readerOptions) {
    this.directory = directory;
    this.database = database;
    this.readerOptions = readerOptions;
  }

  /** The levels with files in [lower, upper), newest first. An empty {@code upper} is unbounded. */
  public List<LevelFiles> levels(ColumnFamilyHandle cf, byte[] lower, byte[] upper) {
    return LevelFiles.list(database.getNativeHandle(), cf.getNativeHandle(), lower, upper);
  }

  /** The files that overlap [start, end). */
  public List<Sst> files(ColumnFamilyHandle cf, byte[] start, byte[] end) {
    return levels(cf, start, end).stream()
        .flatMap(level -> level.files().stream())
        .filter(file -> file.overlaps(start, end))
        .toList();
  }

  /** Whether the database still has a file. Lists only the files around its smallest key. */
  public boolean contains(ColumnFamilyHandle cf, String name, byte[] smallest) {
    return files(cf, smallest, Bytes.next(smallest)).stream()
        .anyMatch(file -> file.name().equals(name));
  }

  /**
   * The files above the last level. Listing files holds the DB mutex and blocks new snapshots, so
   * this lists them in pages. The page boundaries come from the previous call.
   */
  public List<Sst> upperLevelFiles(ColumnFamilyHandle cf) {
    Map<String, Sst> files = new HashMap<>();
    byte[] from = Bytes.EMPTY;
    for (byte[] to : pageEnds.getOrDefault(cf.getID(), List.of(Bytes.EMPTY))) {
      for (int level = 0; level < LAST_LEVEL; level++) {
        LevelFiles.list(database.getNativeHandle(), cf.getNativeHandle(), level, from, to)
            .forEach(page -> page.files().forEach(file -> files.put(file.name(), file)));
      }
      from = to;
    }
    List<Sst> sorted =
        files.values().stream().sorted(Comparator.comparing(Sst::largest, Bytes.ORDER)).toList();
    List<byte[]> ends = new ArrayList<>();
    for (int file = PAGE_FILES; file < sorted.size(); file += PAGE_FILES) {
      ends.add(Bytes.next(sorted.get(file).largest()));
    }
    ends.add(Bytes.EMPTY);
    pageEnds.put(cf.getID(), ends);
    return sorted;
  }

  /**
   * Returns a summary with the file's estimated compression ratio within [start, end). This is the
   * whole file's summary unless compression varies widely within the file.
   */
  public SstSummary summaryForRange(Sst file, byte[] start, byte[] end) {
    SstSummary fileSummary = summary(file.name());
    if (fileSummary.rawBytes() < MIN_SAMPLED_BYTES
        || Thread.currentThread().isVirtual()
        || isUniform(file, fileSummary)) {
      return fileSummary;
    }
    byte[] upper = Bytes.smallerEnd(end, Bytes.next(file.largest()));
    // Clamp the file's mean compression ratio between the lowest and highest sampled ratios.
    List<SstSummary> samples = new ArrayList<>(sample(file, start, upper));
    samples.sort(Comparator.comparingDouble(SstSummary::compressionRatio));
    if (samples.isEmpty()) {
      return fileSummary;
    }
    if (fileSummary.compressionRatio() < samples.getFirst().compressionRatio()) {
      return samples.getFirst();
    }
    return fileSummary.compressionRatio() > samples.getLast().compressionRatio()
        ? samples.getLast()
        : fileSummary;
  }

  /**
   * Returns the total size of all levels within a file's key range. The first result is cached,
   * because measuring it for an L0 file visits most other files.
   */
  public long spanBytes(String name, LongSupplier measure) {
    CachedProperties cached = cached(name);
    Long bytes = cached.spanBytes;
    if (bytes == null) {
      bytes = measure.getAsLong();
      cached.spanBytes = bytes;
    }
    return bytes;
  }

  private boolean isUniform(Sst file, SstSummary fileSummary) {
    CachedProperties cached = cached(file.name());
    Boolean uniform = cached.uniform;
    if (uniform == null) {
      uniform =
          sample(file, file.smallest(), Bytes.next(file.largest())).stream()
              .mapToDouble(sample -> sample.compressionRatio() / fileSummary.compressionRatio())
              .allMatch(factor -> factor < UNIFORM_FACTOR && factor > 1 / UNIFORM_FACTOR);
      cached.uniform = uniform;
    }
    return uniform;
  }

  private List<SstSummary> sample(Sst file, byte[] start, byte[] end) {
    List<SstSummary> samples = read(file.name(), reader -> BlockSamples.of(reader, start, end));
    return samples == null ? List.of() : samples;
  }

  /** The file's newest timestamp; null until a scan {@linkplain #setNewestTimestamp records} it. */
  public @Nullable NewestTimestamp newestTimestamp(String name) {
    return cached(name).newest;
  }

  public void setNewestTimestamp(String name, NewestTimestamp newest) {
    cached(name).newest = newest;
  }

  private synchronized CachedProperties cached(String name) {
    CachedProperties cached = byName.computeIfAbsent(name, _ -> new CachedProperties());
    if (byName.size() > MAX_FILES) {
      byName.pollFirstEntry();
    }
    return cached;
  }

  /** Returns the file's summary, or an all-zero one if the file is gone. */
  public SstSummary summary(String name) {
    CachedProperties cached = cached(name);
    SstSummary summary = cached.summary;
    if (summary == null) {
      summary = read(name, reader -> summarize(name, reader.getTableProperties()));
      cached.summary = summary;
    }
    return summary == null ? SstSummary.EMPTY : summary;
  }

  private SstSummary summarize(String name, TableProperties file) throws IOException {
    return new SstSummary(
        Files.size(directory.resolve(name)),
        file.getRawKeySize() + file.getRawValueSize(),
        file.getNumEntries() - file.getNumDeletions(),
        file.getNumDeletions());
  }

  /**
   * Opens the file directly, because RocksJava's {@code getPropertiesOfTablesInRange} returns an
   * object of the wrong class.
   */
  private <T> @Nullable T read(String name, FileRead<T> read) {
    try (Options options = readerOptions.get();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(directory.resolve(name).toString());
      return read.apply(reader);
    } catch (RocksDBException | IOException e) {
      // Usually a compaction has just deleted the file. Any other cause will also fail ordinary
      // reads, which report it.
      LOG.atDebug().addKeyValue("file", name).setCause(e).log("failed to read an SST file");
      return null;
    }
  }
}
