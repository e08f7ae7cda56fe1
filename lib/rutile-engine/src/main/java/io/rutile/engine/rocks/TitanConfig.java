package io.rutile.engine.rocks;

import io.rutile.base.config.Setting;

/**
 * Key-value separation using RocksDB's blob files: section {@code [rocksdb.defaultcf.titan]} and
 * its siblings. Unlike in TiKV it is off by default, because regions are split and balanced by
 * RocksDB's range size estimates, which omit blob files.
 */
public record TitanConfig(
    @Setting(
            about =
                "Whether to store large values in blob files. When off, compactions move them"
                    + " back into SST files.",
            byDefault = FALLBACK,
            oneOf = {"normal", FALLBACK},
            online = true)
        String blobRunMode,
    @Setting(
            key = "min-blob-size",
            about = "Minimum size of a value that is stored in a blob file.",
            byDefault = "32KB",
            bytes = true,
            online = true)
        long minBlobSizeBytes,
    @Setting(
            key = "blob-file-compression",
            about = "Compression algorithm for blob files.",
            byDefault = "zstd",
            oneOf = {"no", "lz4", "zstd", "snappy"})
        String compression,
    @Setting(
            about = "Target size of a blob file.",
            byDefault = "256MB",
            bytes = true,
            internal = true)
        long blobFileSizeBytes,
    @Setting(
            about = "Ratio of garbage at which blob files are rewritten.",
            byDefault = "0.5",
            min = "0",
            max = "1",
            online = true)
        double discardableRatio) {
  static final String FALLBACK = "fallback";

  boolean enabled() {
    return !blobRunMode.equals(FALLBACK);
  }
}
