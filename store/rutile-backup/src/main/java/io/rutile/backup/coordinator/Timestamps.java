package io.rutile.backup.coordinator;

import io.rutile.base.codec.TimeStamp;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats TSO timestamps for users. Stateless. */
public final class Timestamps {
  private static final Instant LAST =
      Instant.ofEpochMilli(TimeStamp.physicalMillis(Long.MAX_VALUE));

  private static final Pattern TIME =
      Pattern.compile("(?i)(\\d{4}-\\d\\d-\\d\\d)[T ](\\d\\d:\\d\\d[:.\\d]*) ?(Z|UTC|[-+][:\\d]+)");

  private Timestamps() {}

  /**
   * Parses a TSO timestamp, or a time such as {@code 2026-01-31T12:00:00Z} or {@code 2026-01-31
   * 20:00 +0800}. The zone is required, since a wrong guess would restore to the wrong hour.
   */
  public static long parse(String text) {
    try {
      if (text.matches("\\d+")) {
        return Long.parseLong(text);
      }
      Instant time = instant(text.strip());
      if (time.isBefore(Instant.EPOCH) || time.isAfter(LAST)) {
        throw new BackupException("time " + text + " is out of range");
      }
      return TimeStamp.compose(time.toEpochMilli(), 0);
    } catch (DateTimeException | NumberFormatException e) {
      throw new BackupException(
          "invalid time "
              + text
              + ": expected a TSO timestamp or a time with its zone, like 2026-01-31T12:00:00Z");
    }
  }

  private static Instant instant(String text) {
    Matcher parts = TIME.matcher(text);
    if (!parts.matches()) {
      throw new DateTimeException(text);
    }
    String zone = parts.group(3);
    return LocalDateTime.parse(parts.group(1) + "T" + parts.group(2))
        .toInstant(Character.isLetter(zone.charAt(0)) ? ZoneOffset.UTC : ZoneOffset.of(zone));
  }

  public static String format(long timestamp) {
    return Instant.ofEpochMilli(TimeStamp.physicalMillis(timestamp))
        + " ("
        + Long.toUnsignedString(timestamp)
        + ")";
  }
}
