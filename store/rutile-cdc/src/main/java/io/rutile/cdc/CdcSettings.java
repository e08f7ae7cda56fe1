package io.rutile.cdc;

import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.time.Duration;

/** Section {@code [cdc]}: change data capture. */
@Section("cdc")
public record CdcSettings(
    @Setting(
            key = "min-ts-interval",
            about = "Interval between resolved ts updates for CDC clients.",
            byDefault = "1s",
            min = "10ms",
            online = true)
        Duration interval,
    @Setting(
            key = "sink-memory-quota",
            about = "Memory for CDC events that clients have not read yet.",
            byDefault = "512MB",
            derived = true,
            min = "1MB",
            bytes = true,
            online = true)
        long memoryBytes,
    @Setting(
            key = "incremental-scan-threads",
            about = "Number of threads for CDC incremental scans.",
            byDefault = "4",
            min = "1")
        int scanThreads,
    @Setting(
            key = "incremental-scan-concurrency",
            about = "Maximum number of concurrent CDC incremental scans, up to the thread count.",
            byDefault = "6",
            min = "1",
            online = true)
        int maxScans,
    @Setting(
            key = "incremental-scan-speed-limit",
            about = "Maximum bytes per second of all CDC incremental scans; 0 for no limit.",
            byDefault = "128MB",
            bytes = true,
            online = true)
        long scanBytesPerSecond) {

  /** Returns the number of incremental scans that read at the same time. */
  public int scans() {
    return Math.min(scanThreads, maxScans);
  }
}
