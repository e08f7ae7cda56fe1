package io.rutile.backup.coordinator;

import io.rutile.base.codec.TimeStamp;
import java.time.Instant;
import java.time.format.DateTimeParseException;

/** TSO timestamps as users write and read them. Stateless. */
public final class Timestamps {
  private static final Instant LAST =
      Instant.ofEpochMilli(TimeStamp.physicalMillis(Long.MAX_VALUE));

  private Timestamps() {}

  /** Parses a TSO timestamp, or a time such as {@code 2026-01-31T12:00:00Z}. */
  public static long parse(String text) {
    try {
      if (text.matches("\\d+")) {
        return Long.parseLong(text);
      }
      Instant time = Instant.parse(text);
      if (time.isBefore(Instant.EPOCH) || time.isAfter(LAST)) {
        throw new BackupException("time " + text + " is out of range");
      }
      return TimeStamp.compose(time.toEpochMilli(), 0);
    } catch (DateTimeParseException | NumberFormatException e) {
      throw new BackupException(
          "invalid time "
              + text
              + ": expected a TSO timestamp or a time like 2026-01-31T12:00:00Z");
    }
  }

  public static String format(long timestamp) {
    return Instant.ofEpochMilli(TimeStamp.physicalMillis(timestamp))
        + " ("
        + Long.toUnsignedString(timestamp)
        + ")";
  }
}
