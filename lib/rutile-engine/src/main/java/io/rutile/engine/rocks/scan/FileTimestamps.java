package io.rutile.engine.rocks.scan;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.OffHeap;
import io.rutile.engine.rocks.catalog.SstCatalog;
import io.rutile.engine.rocks.catalog.SstCatalog.NewestTimestamp;
import java.util.List;
import org.rocksdb.ReadOptions;

/**
 * Finds the SST files that an incremental scan can skip. TiKV records a file's newest timestamp as
 * a table property, which RocksJava cannot write. Here the first scan of a file reads its keys
 * until it finds one newer than the scan's timestamp. The result is cached for later scans and for
 * scans of other regions.
 *
 * <p>Thread-safe.
 */
final class FileTimestamps {
  private static final NewestTimestamp UNKNOWN = new NewestTimestamp(TimeStamp.MAX, true);

  private final SstCatalog catalog;
  private final SstFileCache files;

  FileTimestamps(SstCatalog catalog, SstFileCache files) {
    this.catalog = catalog;
    this.files = files;
  }

  /** Returns the files that may have a version or a tombstone newer than {@code afterTs}. */
  List<String> newerThan(long afterTs, List<String> names) {
    return afterTs == 0 ? names : names.stream().filter(name -> isNewer(name, afterTs)).toList();
  }

  private boolean isNewer(String name, long afterTs) {
    NewestTimestamp newest = catalog.newestTimestamp(name);
    if (newest == null || !(newest.complete() || newest.isAfter(afterTs))) {
      newest = read(name, afterTs);
      if (newest.equals(UNKNOWN) && files.isIngesting()) {
        return true; // Do not cache the result: the file may be readable after the ingest.
      }
      catalog.setNewestTimestamp(name, newest);
    }
    return newest.isAfter(afterTs);
  }

  private NewestTimestamp read(String name, long afterTs) {
    try (ReadOptions readOptions = new ReadOptions().setFillCache(false);
        SstBlockIterator keys =
            new SstBlockIterator(files, List.of(name), false, readOptions, Long.MAX_VALUE)) {
      long newest = 0;
      for (keys.seek(Bytes.EMPTY); keys.valid; keys.next()) {
        long timestamp = timestamp(keys);
        if (Long.compareUnsigned(timestamp, afterTs) > 0) {
          return new NewestTimestamp(timestamp, false);
        }
        newest = Long.compareUnsigned(timestamp, newest) > 0 ? timestamp : newest;
      }
      return new NewestTimestamp(newest, true);
    } catch (FallbackException e) {
      return UNKNOWN;
    }
  }

  private static long timestamp(SortedRun run) {
    int offset = run.keyLength - KeyCodec.TIMESTAMP_LENGTH;
    return offset < 0 ? TimeStamp.MAX : ~OffHeap.getBigEndianLong(run.keyAddress + offset);
  }
}
