package io.rutile.rpc.diagnostics;

import io.rutile.proto.diagnosticspb.LogLevel;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One line of the unified log format: {@code [time] [LEVEL] rest}.
 *
 * @param millis wall-clock time
 * @param text the rest of the line
 */
record LogLine(long millis, LogLevel level, String text) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy/MM/dd HH:mm:ss.SSS xxx");

  /** Returns null if the line does not start with a time and a level. */
  static @Nullable LogLine parse(String line) {
    int timeEnd = line.indexOf(']');
    if (!line.startsWith("[") || timeEnd < 0 || !line.startsWith(" [", timeEnd + 1)) {
      return null;
    }
    int levelEnd = line.indexOf(']', timeEnd + 1);
    if (levelEnd < 0) {
      return null;
    }
    try {
      return new LogLine(
          OffsetDateTime.parse(line.substring(1, timeEnd), TIME).toInstant().toEpochMilli(),
          level(line.substring(timeEnd + 3, levelEnd)),
          line.substring(levelEnd + 1).strip());
    } catch (DateTimeException e) {
      return null;
    }
  }

  private static LogLevel level(String word) {
    return switch (word.toUpperCase(Locale.ROOT)) {
      case "TRACE" -> LogLevel.Trace;
      case "DEBUG" -> LogLevel.Debug;
      case "INFO" -> LogLevel.Info;
      case "WARN", "WARNING" -> LogLevel.Warn;
      case "ERROR" -> LogLevel.Error;
      case "FATAL", "CRITICAL" -> LogLevel.Critical;
      default -> LogLevel.UNKNOWN;
    };
  }
}
