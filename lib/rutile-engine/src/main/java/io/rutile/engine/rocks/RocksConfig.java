package io.rutile.engine.rocks;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.engine.api.Cf;
import io.rutile.engine.index.IndexOptions;
import java.util.HashMap;
import java.util.Map;

/** Section {@code [rocksdb]}: the options of the KV engine. */
@Section("rocksdb")
public record RocksConfig(
    @Setting(
            key = "storage.block-cache.capacity",
            about = "Size of the block cache, which is outside the Java heap.",
            byDefault = "0",
            derived = true,
            bytes = true,
            online = true)
        long blockCacheBytes,
    @Setting(
            key = "write-buffer-limit",
            about =
                "Total size of all memtables, at which writes wait for a flush; 0 for no limit.",
            byDefault = "0",
            derived = true,
            bytes = true)
        long dbWriteBufferBytes,
    @Setting(
            about = "Maximum number of open SST files; -1 for no limit.",
            byDefault = "40960",
            min = "-1",
            online = true)
        int maxOpenFiles,
    @Setting(
            about = "Number of background threads for flushes and compactions.",
            byDefault = "4",
            derived = true,
            min = "2",
            max = "1024",
            online = true)
        int maxBackgroundJobs,
    @Setting(
            about = "Maximum number of threads for one compaction.",
            byDefault = "1",
            derived = true,
            min = "1",
            max = "1024")
        int maxSubCompactions,
    @Setting(
            key = "rate-bytes-per-sec",
            about = "Write rate limit for flushes and compactions, per second; 0 for no limit.",
            byDefault = "10GB",
            bytes = true,
            online = true)
        long rateBytesPerSecond,
    @Setting(
            about = "Bytes written to an SST file between incremental syncs.",
            byDefault = "1MB",
            bytes = true,
            online = true)
        long bytesPerSync,
    @Setting(
            about = "Bytes written to the WAL between incremental syncs.",
            byDefault = "512KB",
            bytes = true,
            online = true)
        long walBytesPerSync,
    @Setting(
            key = "compaction-readahead-size",
            about = "Readahead size for compactions.",
            byDefault = "2MB",
            bytes = true,
            online = true)
        long compactionReadaheadBytes,
    @Setting(
            key = "writable-file-max-buffer-size",
            about = "Size of the write buffer for SST files.",
            byDefault = "1MB",
            min = "4KB",
            bytes = true,
            online = true)
        long writeBlockBytes,
    @Setting(
            key = "max-total-wal-size",
            about = "Total WAL size that forces a memtable flush.",
            byDefault = "256MB",
            derived = true,
            min = "1MB",
            bytes = true,
            online = true)
        long maxTotalWalBytes,
    @Setting(
            key = "enable-statistics",
            about = "Whether RocksDB collects statistics for the metrics.",
            byDefault = "true")
        boolean statistics,
    @Setting(
            key = "enable-block-reader",
            about =
                "Whether long scans decode cached data blocks directly. When off, they use RocksDB's"
                    + " iterator, which is several times slower.",
            byDefault = "true",
            online = true)
        boolean blockReader,
    @Setting(
            key = "enable-row-cache",
            about = "Whether point reads of frequently read rows are served from the row cache.",
            byDefault = "true")
        boolean rowCache,
    @Setting(
            key = "enable-dead-range-index",
            about = "Whether scans remember and skip ranges in which every row is deleted.",
            byDefault = "true")
        boolean deadRangeIndex,
    @Setting(
            key = "enable-lock-index",
            about = "Whether reads skip the lock CF where an in-memory index shows no locks.",
            byDefault = "true")
        boolean lockIndex,
    @Setting(
            key = "enable-write-staging",
            about =
                "Whether small writes are combined in memory before they are written to RocksDB.",
            byDefault = "true")
        boolean writeStaging,
    @Setting(
            key = "wal-bypass-bytes-per-sec",
            about = "Has no effect: every write goes through RocksDB's WAL.",
            obsolete = true,
            byDefault = "0",
            bytes = true,
            online = true)
        long unusedWalBypassRate,
    @Setting(
            about = "Maximum number of keys that a range deletion deletes one by one.",
            byDefault = "4096",
            internal = true)
        int pointDeletesMax,
    @Setting(
            key = "rocksdb.titan.enabled",
            about =
                "Whether column families may store large values in blob files. This makes region size estimates less accurate.",
            byDefault = "false")
        boolean titan,
    @Setting(
            about = "Whether flow control throttles writes before RocksDB stalls them.",
            byDefault = "false",
            internal = true)
        boolean flowControl,
    @Section(
            value = "defaultcf",
            defaults = {"block-size=8KB", "titan.blob-run-mode=normal"})
        CfConfig defaultCf,
    @Section("writecf") CfConfig writeCf,
    @Section(
            value = "lockcf",
            defaults = {
              "write-buffer-size=32MB",
              "max-bytes-for-level-base=128MB",
              "level0-file-num-compaction-trigger=1",
              "compression-per-level=no,no,no,no,no,no,no",
              "bottommost-level-compression=disable"
            })
        CfConfig lockCf,
    @Section(
            value = "raftcf",
            defaults = {
              // Each write replaces its region's apply state, so a memtable is mostly dead entries.
              "write-buffer-size=32MB",
              "max-bytes-for-level-base=128MB",
              "level0-file-num-compaction-trigger=1",
              "compression-per-level=no,no,no,no,no,no,no",
              "bottommost-level-compression=disable"
            })
        CfConfig raftCf) {

  /** The defaults for a dedicated machine, with the given block cache size. */
  public static RocksConfig defaults(long blockCacheBytes) {
    return ConfigRecords.defaults(RocksConfig.class)
        .with(Map.of("storage.block-cache.capacity", blockCacheBytes));
  }

  /** Sizes for tests: about 100 MB of native memory when full, two background threads. */
  public static RocksConfig small() {
    return ConfigRecords.defaults(RocksConfig.class).with(forSmallMachine());
  }

  /** Returns setting overrides for a store that shares a small machine with other servers. */
  public static Map<String, String> forSmallMachine() {
    Map<String, String> items = new HashMap<>();
    items.put("storage.block-cache.capacity", "32MB");
    items.put("rocksdb.write-buffer-limit", "48MB");
    items.put("rocksdb.max-open-files", "256");
    items.put("rocksdb.max-background-jobs", "2");
    items.put("rocksdb.max-sub-compactions", "1");
    items.put("rocksdb.rate-bytes-per-sec", "0");
    items.put("rocksdb.max-total-wal-size", "256MB");
    Map.of("defaultcf", "16MB", "writecf", "16MB", "lockcf", "8MB", "raftcf", "4MB")
        .forEach((cfName, size) -> {
          items.put("rocksdb." + cfName + ".write-buffer-size", size);
          items.put("rocksdb." + cfName + ".max-write-buffer-number", "4");
        });
    return items;
  }

  /** Returns the options of the enabled indexes, with a server's default limits. */
  public IndexOptions indexes(long rowCacheBytes) {
    return IndexOptions.defaults(rowCacheBytes)
        .withEnabled(rowCache, deadRangeIndex, lockIndex, writeStaging);
  }

  /** A copy with some settings overridden, by full key. */
  public RocksConfig with(Map<String, ?> settings) {
    return ConfigRecords.with(this, settings);
  }

  /** The effective options of a CF: its own settings combined with the engine-wide settings. */
  public CfConfig of(Cf cf) {
    CfConfig cfConfig =
        switch (cf) {
          case DEFAULT -> defaultCf;
          case LOCK -> lockCf;
          case WRITE -> writeCf;
          case RAFT -> raftCf;
        };
    CfConfig effective = flowControl ? cfConfig.withFlowControl() : cfConfig;
    return titan ? effective : effective.withoutTitan();
  }

  /** The total size of the memtables if every CF has its maximum number. */
  public long fullMemtablesBytes() {
    long bytes = 0;
    for (Cf cf : Cf.values()) {
      bytes += of(cf).writeBufferSizeBytes() * of(cf).maxWriteBufferNumber();
    }
    return bytes;
  }
}
