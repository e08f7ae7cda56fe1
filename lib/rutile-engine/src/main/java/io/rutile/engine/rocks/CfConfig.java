package io.rutile.engine.rocks;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Setting;
import java.util.List;
import java.util.Map;

/**
 * The options of one column family: section {@code [rocksdb.defaultcf]} and its siblings. The
 * defaults are those of {@code defaultcf}; {@link RocksConfig} declares the overrides for each CF.
 */
public record CfConfig(
    @Setting(
            key = "block-size",
            about = "Size of an SST data block before compression.",
            byDefault = "16KB",
            min = "1KB",
            max = "1GB",
            bytes = true)
        long blockSizeBytes,
    @Setting(
            key = "write-buffer-size",
            about = "Size of one memtable.",
            byDefault = "128MB",
            min = "64KB",
            bytes = true,
            online = true)
        long writeBufferSizeBytes,
    @Setting(
            about = "Maximum number of memtables; writes stop when it is reached.",
            byDefault = "5",
            min = "2",
            online = true)
        int maxWriteBufferNumber,
    @Setting(
            about = "Target total size of the base level (L1).",
            byDefault = "512MB",
            min = "1MB",
            bytes = true,
            online = true)
        long maxBytesForLevelBase,
    @Setting(
            about = "Target size of an SST file in the base level.",
            byDefault = "64MB",
            min = "64KB",
            bytes = true,
            online = true)
        long targetFileSizeBase,
    @Setting(
            key = "level0-file-num-compaction-trigger",
            about = "Number of L0 files that triggers a compaction.",
            byDefault = "4",
            min = "1",
            online = true)
        int level0CompactionTrigger,
    @Setting(
            key = "level0-slowdown-writes-trigger",
            about =
                "Number of L0 files at which RocksDB reports a slowdown; only flow control throttles.",
            byDefault = "20",
            min = "1",
            online = true)
        int level0SlowdownTrigger,
    @Setting(
            key = "level0-stop-writes-trigger",
            about = "Number of L0 files at which writes stop.",
            byDefault = "20",
            min = "1",
            online = true)
        int level0StopTrigger,
    @Setting(
            key = "soft-pending-compaction-bytes-limit",
            about = "Pending compaction bytes at which RocksDB reports a slowdown.",
            byDefault = "192GB",
            bytes = true,
            online = true)
        long softPendingCompactionBytes,
    @Setting(
            key = "hard-pending-compaction-bytes-limit",
            about = "Pending compaction bytes at which writes stop.",
            byDefault = "1TB",
            bytes = true,
            online = true)
        long hardPendingCompactionBytes,
    @Setting(
            about =
                "Maximum total size of the input files of one compaction. It also limits how much"
                    + " of the next level one file overlaps, and thus how much data a region's compaction rewrites.",
            byDefault = "256MB",
            min = "1MB",
            bytes = true,
            online = true)
        long maxCompactionBytes,
    @Setting(
            key = "max-bytes-for-level-multiplier",
            about = "Size ratio between one LSM level and the previous one.",
            byDefault = "10",
            min = "2",
            max = "1000",
            online = true)
        int levelMultiplier,
    @Setting(
            key = "bloom-filter-bits-per-key",
            about = "Bloom filter bits per key; 0 disables the filter.",
            byDefault = "10",
            min = "0",
            max = "64")
        int bloomBitsPerKey,
    @Setting(
            about = "Compression algorithm for L0, the base level and each of the five below it.",
            byDefault = "lz4,lz4,lz4,lz4,lz4,zstd,zstd",
            oneOf = {"no", "lz4", "zstd", "snappy"})
        List<String> compressionPerLevel,
    @Setting(
            key = "bottommost-level-compression",
            about =
                "Compression algorithm for the bottommost level, which holds most of the data;"
                    + " if set to disable, compression-per-level applies.",
            byDefault = "zstd",
            oneOf = {"disable", "no", "lz4", "lz4hc", "zstd", "snappy", "zlib", "bzip2"})
        String bottommostCompression,
    @Setting(
            about = "Whether to disable automatic compactions.",
            byDefault = "false",
            online = true)
        boolean disableAutoCompactions,
    TitanConfig titan) {

  /** The ratio of RocksDB's write stall thresholds to those of flow control. */
  private static final int STALL_FACTOR = 20;

  private static final int LEVELS = 7;

  public CfConfig {
    if (compressionPerLevel.size() != LEVELS) {
      throw new IllegalArgumentException(
          "compression-per-level has "
              + compressionPerLevel.size()
              + " elements: expected one for each of the seven levels");
    }
  }

  /**
   * Returns a copy for an engine with flow control. RocksDB's own write stalls stop the writes to
   * all CFs at once, so their thresholds are raised far above those of flow control.
   */
  CfConfig withFlowControl() {
    return ConfigRecords.with(
        this,
        Map.of(
            "level0-slowdown-writes-trigger",
            level0SlowdownTrigger * STALL_FACTOR,
            "level0-stop-writes-trigger",
            level0StopTrigger * STALL_FACTOR,
            "soft-pending-compaction-bytes-limit",
            softPendingCompactionBytes * STALL_FACTOR,
            "hard-pending-compaction-bytes-limit",
            hardPendingCompactionBytes * STALL_FACTOR));
  }

  CfConfig withoutTitan() {
    return ConfigRecords.with(this, Map.of("titan.blob-run-mode", TitanConfig.FALLBACK));
  }
}
