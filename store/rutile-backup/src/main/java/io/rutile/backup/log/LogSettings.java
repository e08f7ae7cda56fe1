package io.rutile.backup.log;

import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.time.Duration;

/** Section {@code [log-backup]}: log backup for point-in-time recovery. */
@Section("log-backup")
public record LogSettings(
    @Setting(about = "Whether this store takes part in log backup tasks.", byDefault = "true")
        boolean enable,
    @Setting(
            key = "max-flush-interval",
            about = "How often buffered changes are flushed to the task's storage.",
            byDefault = "3m",
            min = "1s",
            online = true)
        Duration flushInterval,
    @Setting(
            key = "file-size-limit",
            about =
                "Size of buffered changes that triggers an early flush. Up to twice as much is held in memory.",
            byDefault = "256MB",
            derived = true,
            min = "1MB",
            bytes = true,
            online = true)
        long maxBytes,
    @Setting(
            key = "min-ts-interval",
            about = "How often the resolved ts of logged regions is advanced.",
            byDefault = "10s",
            min = "100ms",
            online = true)
        Duration resolveInterval) {

  private static final Duration LAG_MARGIN = Duration.ofSeconds(5);

  /** Returns the largest checkpoint lag that the flush and resolve intervals can explain. */
  public Duration lagLimit() {
    return flushInterval.plus(resolveInterval).multipliedBy(2).plus(LAG_MARGIN);
  }
}
