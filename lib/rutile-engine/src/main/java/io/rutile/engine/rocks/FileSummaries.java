package io.rutile.engine.rocks;

import io.rutile.engine.rocks.ffi.LevelFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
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
 * Sums up the table properties of the SST files in a range. Each file's are read once and cached,
 * because RocksJava's {@code getPropertiesOfTablesInRange} returns an object of the wrong class.
 * Called within the engine's gate, by any thread.
 */
final class FileSummaries {
  private static final Logger LOG = LoggerFactory.getLogger(FileSummaries.class);

  /** Enough for 4 TB in files of the default size; about 10 MB of heap. */
  private static final int MAX_CACHED = 1 << 16;

  /**
   * @param rawBytes of keys and values before compression
   * @param puts entries other than tombstones
   */
  record Summary(long fileBytes, long rawBytes, long puts) {
    static final Summary EMPTY = new Summary(0, 0, 0);

    Summary plus(Summary other) {
      return new Summary(fileBytes + other.fileBytes, rawBytes + other.rawBytes, puts + other.puts);
    }
  }

  private final Path directory;
  private final RocksDB database;
  private final Supplier<Options> readerOptions;
  private final LinkedHashMap<String, Summary> byName = new LinkedHashMap<>(16, 0.75f, true);

  FileSummaries(Path directory, RocksDB database, Supplier<Options> readerOptions) {
    this.directory = directory;
    this.database = database;
    this.readerOptions = readerOptions;
  }

  /** Of the whole files that overlap [start, end). */
  Summary of(ColumnFamilyHandle family, byte[] start, byte[] end) {
    return LevelFiles.in(database.getNativeHandle(), family.getNativeHandle(), start, end).stream()
        .flatMap(level -> level.runs(start, end).stream())
        .flatMap(List::stream)
        .map(this::of)
        .reduce(Summary.EMPTY, Summary::plus);
  }

  private synchronized Summary of(String name) {
    Summary summary = byName.computeIfAbsent(name, this::read);
    if (byName.size() > MAX_CACHED) {
      byName.pollFirstEntry();
    }
    return summary == null ? Summary.EMPTY : summary;
  }

  private @Nullable Summary read(String name) {
    try (Options options = readerOptions.get();
        SstFileReader reader = new SstFileReader(options)) {
      Path path = directory.resolve(name);
      reader.open(path.toString());
      TableProperties file = reader.getTableProperties();
      return new Summary(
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
