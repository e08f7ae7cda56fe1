package io.rutile.txn.gc;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.time.Duration;

/** Section {@code [gc]}: garbage collection. */
@Section("gc")
public record GcSettings(
    @Setting(
            about = "Maximum number of keys whose old versions are deleted in one write batch.",
            byDefault = "512",
            min = "1",
            max = "65536",
            online = true)
        int batchKeys,
    @Setting(
            key = "num-threads",
            about = "Number of threads that scan for old versions and delete them.",
            byDefault = "2",
            derived = true,
            min = "1",
            max = "64",
            formerlyIgnored = true,
            online = true)
        int threads,
    @Setting(
            key = "max-write-bytes-per-sec",
            about = "Maximum bytes per second that GC writes; 0 means no limit.",
            byDefault = "0",
            bytes = true,
            online = true)
        long maxWriteBytesPerSecond,
    @Setting(
            key = "enable-compaction-filter",
            about = "Whether compactions drop old versions. If false, GC scans and deletes them.",
            byDefault = "true",
            online = true)
        boolean compactionFilter,
    @Setting(
            about =
                "A negative value pauses GC of transactional data, which a point-in-time restore"
                    + " requires. All other values are equivalent.",
            byDefault = "1.1",
            online = true)
        double ratioThreshold,
    @Setting(
            about =
                "Whether to scan the default CF once for orphaned values."
                    + " Turn it off and on again to repeat the scan.",
            byDefault = "true",
            online = true)
        boolean sweepOrphanValues,
    @Setting(
            about =
                "Whether an API V1 cluster holds no RawKV data. The orphan value sweep runs in API"
                    + " V1 only then, because it cannot tell raw entries from orphans.",
            byDefault = "false",
            online = true)
        boolean assumeNoRawData,
    CompactionThresholds compactAt,
    @Setting(
            about = "How often the safe point is fetched from PD.",
            byDefault = "10s",
            internal = true)
        Duration pollInterval) {

  /** A region is compacted when its garbage reaches any of these thresholds. */
  @Section("gc.auto-compaction")
  public record CompactionThresholds(
      @Setting(
              key = "redundant-rows-threshold",
              about = "Number of obsolete MVCC versions at which a region is compacted.",
              byDefault = "50000",
              min = "1",
              online = true)
          long rows,
      @Setting(
              key = "redundant-rows-percent-threshold",
              about =
                  "Percentage of obsolete MVCC versions at which a region is compacted, if they also"
                      + " reach a fiftieth of one of the other two thresholds.",
              byDefault = "20",
              min = "1",
              max = "100",
              online = true)
          int percent,
      @Setting(
              key = "redundant-bytes-threshold",
              about = "Estimated size of obsolete values at which a region is compacted.",
              byDefault = "32MiB",
              min = "1",
              bytes = true,
              online = true)
          long bytes) {
    /**
     * The percentage threshold applies only above this fraction (1/n) of an absolute threshold,
     * because a compaction rewrites whole SST files, however few versions the region has.
     */
    private static final int MIN_FRACTION = 50;

    /** Whether {@code garbage} out of {@code total} entries is worth a compaction. */
    boolean isReached(long garbage, long total, long garbageBytes) {
      boolean significant = garbage >= rows / MIN_FRACTION || garbageBytes >= bytes / MIN_FRACTION;
      return garbage > 0
          && (garbage >= rows
              || (significant && garbage * 100.0 >= (double) total * percent)
              || garbageBytes >= bytes);
    }

    /** Like {@link #isReached}, by size alone. */
    public boolean isReachedByBytes(long garbageBytes, long totalBytes) {
      return garbageBytes > 0
          && (garbageBytes >= bytes || garbageBytes * 100.0 >= (double) totalBytes * percent);
    }
  }

  public static GcSettings defaults() {
    return ConfigRecords.defaults(GcSettings.class);
  }

  /**
   * Whether GC is paused. BR pauses it on every store during a log restore, which writes old
   * versions out of order, and values before their write records.
   */
  boolean isPaused() {
    return ratioThreshold < 0;
  }
}
