package io.rutile.base.log;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.util.Map;

/** Section {@code [log]}, the same in a store and in PD. */
@Section("log")
public record LogConfig(
    @Setting(
            about = "Minimum level of the messages that are logged.",
            byDefault = "info",
            oneOf = {"trace", "debug", "info", "warn", "warning", "error", "critical", "fatal"},
            online = true)
        String level,
    @Setting(
            about = "Log format: TiKV's text format, or one JSON object per line.",
            byDefault = "text",
            oneOf = {"text", "json"})
        String format,
    @Setting(
            about =
                "Whether log lines start with a timestamp. Turn it off if the service manager adds"
                    + " its own.",
            byDefault = "true")
        boolean enableTimestamp,
    LogFile file) {

  /**
   * Section {@code [log.file]}.
   *
   * @param maxSize the size at which the file is rotated, in MiB
   */
  public record LogFile(
      @Setting(about = "Path of the log file; if empty, logs go to standard error.")
          String filename,
      @Setting(
              about = "Size, in MiB, at which the log file is rotated.",
              byDefault = "300",
              min = "1",
              max = "4096")
          int maxSize,
      @Setting(
              about = "Number of days to keep rotated log files; 0 keeps them forever.",
              byDefault = "0",
              min = "0")
          int maxDays,
      @Setting(
              about = "Maximum number of rotated log files to keep; 0 keeps all.",
              byDefault = "0",
              min = "0")
          int maxBackups) {}

  public static LogConfig defaults() {
    return ConfigRecords.defaults(LogConfig.class);
  }

  /**
   * The defaults for tools: warnings only, on standard error. The values are hard-coded so that
   * tools avoid the cost of reading the annotations by reflection.
   */
  public static LogConfig quiet() {
    return new LogConfig("warn", "text", true, new LogFile("", 300, 0, 0));
  }

  public LogConfig withFile(String filename) {
    return ConfigRecords.with(this, Map.of("log.file.filename", filename));
  }
}
