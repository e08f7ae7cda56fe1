package io.rutile.engine.raftlog;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.ReadableSize;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.util.Map;

/** Section {@code [raft-engine]}: the segmented log of all regions. */
@Section("raft-engine")
public record RaftLogConfig(
    @Setting(
            key = "target-file-size",
            about = "Target size of a Raft log segment file.",
            byDefault = "64MB",
            min = "4KB",
            max = "1GB",
            bytes = true)
        long targetFileSizeBytes,
    @Setting(
            key = "purge-threshold",
            about =
                "Total Raft log size above which regions that still use old segments are"
                    + " forced to compact their logs.",
            byDefault = "10GB",
            bytes = true)
        long purgeThresholdBytes,
    @Setting(
            key = "enable-log-recycle",
            about = "Whether to recycle Raft log segment files, which makes syncs cheaper.",
            byDefault = "true")
        boolean recycle,
    @Setting(
            key = "batch-compression-threshold",
            about =
                "Minimum size of a Raft log entry to compress with zstd; 0 disables compression.",
            byDefault = "4KB",
            bytes = true)
        long compressionThresholdBytes) {

  public RaftLogConfig {
    if (purgeThresholdBytes < targetFileSizeBytes) {
      throw new IllegalArgumentException(
          "purge-threshold = \""
              + ReadableSize.bytes(purgeThresholdBytes)
              + "\" must not be below target-file-size = \""
              + ReadableSize.bytes(targetFileSizeBytes)
              + "\"");
    }
  }

  public static RaftLogConfig defaults() {
    return ConfigRecords.defaults(RaftLogConfig.class);
  }

  /** Returns a configuration with small sizes, for tests. */
  public static RaftLogConfig small() {
    return ConfigRecords.with(defaults(), forSmallMachine());
  }

  /** Returns setting overrides for a store that shares a small machine with other servers. */
  public static Map<String, String> forSmallMachine() {
    return Map.of("raft-engine.target-file-size", "16MB", "raft-engine.purge-threshold", "256MB");
  }
}
