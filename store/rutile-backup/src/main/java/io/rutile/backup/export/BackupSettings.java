package io.rutile.backup.export;

import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.util.Map;

/** Section {@code [backup]}. */
@Section("backup")
public record BackupSettings(
    @Setting(
            key = "num-threads",
            about = "Maximum number of regions that backups read in parallel.",
            byDefault = "1",
            derived = true,
            min = "1",
            max = "256",
            online = true)
        int threads,
    @Setting(
            key = "sst-max-size",
            about =
                "Size of keys and values after which the backup of a region continues in a new SST file.",
            byDefault = "384MB",
            derived = true,
            min = "1B",
            bytes = true,
            online = true)
        long maxFileBytes,
    @Setting(
            key = "s3-multi-part-size",
            about = "Part size of multipart uploads of backup files to S3.",
            byDefault = "5MB",
            min = "5MB",
            max = "1GB",
            bytes = true,
            online = true)
        long partBytes) {

  /**
   * Returns the defaults that depend on the machine and the region size, by config key. A backup
   * thread can pin flushed memtables, so there is at most one per GB of memory.
   */
  public static Map<String, String> derived(int cores, long memoryBytes, long maxRegionBytes) {
    return Map.of(
        "backup.num-threads",
        Math.clamp(Math.min(cores / 2, memoryBytes >> 30), 1, 8) + "",
        "backup.sst-max-size",
        maxRegionBytes + "");
  }
}
