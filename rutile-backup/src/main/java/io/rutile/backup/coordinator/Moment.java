package io.rutile.backup.coordinator;

import io.rutile.base.codec.TimeStamp;
import java.time.Instant;
import java.time.format.DateTimeParseException;

/** Moments as users write and read them. Stateless. */
public final class Moment {
  private Moment() {}

  /** A timestamp of the cluster, from itself or from {@code 2026-01-31T12:00:00Z}. */
  public static long parse(String text) {
    try {
      return text.matches("\\d+")
          ? Long.parseUnsignedLong(text)
          : TimeStamp.compose(Instant.parse(text).toEpochMilli(), 0);
    } catch (DateTimeParseException | NumberFormatException e) {
      throw new ToolException(
          text + " is neither a time like 2026-01-31T12:00:00Z nor a timestamp of the cluster");
    }
  }

  public static String text(long timestamp) {
    return Instant.ofEpochMilli(TimeStamp.physicalMillis(timestamp))
        + " ("
        + Long.toUnsignedString(timestamp)
        + ")";
  }
}
