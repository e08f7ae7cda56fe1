package io.rutile.cdc;

import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.time.Duration;
import java.util.Map;

/** Section {@code [cdc]}: change feeds. */
@Section("cdc")
public record FeedSettings(
    @Setting(
            key = "min-ts-interval",
            about = "How often clients are told up to when their regions are complete.",
            byDefault = "1s",
            min = "10ms",
            online = true)
        Duration interval,
    @Setting(
            key = "sink-memory-quota",
            about = "Memory for changes that clients have not taken yet.",
            byDefault = "512MB",
            derived = true,
            min = "1MB",
            bytes = true,
            online = true)
        long memoryBytes,
    @Setting(
            key = "incremental-scan-threads",
            about = "Regions that are read at a time for clients that begin.",
            byDefault = "4",
            min = "1")
        int scanThreads,
    @Setting(
            key = "incremental-scan-concurrency",
            about = "The same, for a limit below that which can change while the store runs.",
            byDefault = "6",
            min = "1",
            online = true)
        int scansMax,
    @Setting(
            key = "incremental-scan-speed-limit",
            about = "Bytes a second that clients which begin get in all; 0 for no limit.",
            byDefault = "128MB",
            bytes = true,
            online = true)
        long scanBytesPerSecond) {

  /** Regions that are read at a time. */
  public int scans() {
    return Math.min(scanThreads, scansMax);
  }

  /** What follows from the size of the Java heap, by key. */
  public static Map<String, String> derived(long heapBytes) {
    return Map.of("cdc.sink-memory-quota", Math.clamp(heapBytes / 8, 1L << 20, 512L << 20) + "");
  }
}
