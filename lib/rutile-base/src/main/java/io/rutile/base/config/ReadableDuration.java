package io.rutile.base.config;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A duration in TiKV's syntax: {@code "1h30m"}, {@code "10s"}, {@code "250us"}. The units are d, h,
 * m, s, ms, us and ns. They must appear in that order, at most once each.
 *
 * @param duration must not be negative
 */
public record ReadableDuration(Duration duration) implements Comparable<ReadableDuration> {
  private static final Pattern COMPONENT =
      Pattern.compile("(\\d+(?:\\.\\d+)?)(d|h|ms|m|s|us|µs|ns)");
  private static final String[] UNITS = {"d", "h", "m", "s", "ms", "us", "ns"};
  private static final long[] NANOS = {
    86_400_000_000_000L, 3_600_000_000_000L, 60_000_000_000L, 1_000_000_000L, 1_000_000L, 1_000L, 1
  };
  private static final BigDecimal MAX_NANOS = BigDecimal.valueOf(Long.MAX_VALUE);

  public ReadableDuration {
    if (duration.isNegative()) {
      throw new IllegalArgumentException("duration must not be negative: " + duration);
    }
  }

  /**
   * Parses a duration.
   *
   * @throws IllegalArgumentException if it is malformed or longer than 292 years
   */
  public static ReadableDuration parse(String text) {
    Matcher matcher = COMPONENT.matcher(text.strip());
    int end = 0;
    int lastUnit = -1;
    // With a double, durations above 104 days would not round-trip.
    BigDecimal nanos = BigDecimal.ZERO;
    while (matcher.find() && matcher.start() == end) {
      int unit = unit(matcher.group(2));
      if (unit <= lastUnit) {
        throw invalidDuration(text);
      }
      lastUnit = unit;
      end = matcher.end();
      nanos = nanos.add(new BigDecimal(matcher.group(1)).multiply(BigDecimal.valueOf(NANOS[unit])));
    }
    BigDecimal rounded = nanos.setScale(0, RoundingMode.HALF_UP);
    if (end == 0 || end != text.strip().length() || rounded.compareTo(MAX_NANOS) > 0) {
      throw invalidDuration(text);
    }
    return new ReadableDuration(Duration.ofNanos(rounded.longValueExact()));
  }

  private static int unit(String name) {
    for (int i = 0; i < UNITS.length; i++) {
      if (UNITS[i].equals(name)) {
        return i;
      }
    }
    return 5;
  }

  private static IllegalArgumentException invalidDuration(String text) {
    return new IllegalArgumentException(
        "\"" + text + "\" is not a duration: use a value such as \"10ms\", \"5s\" or \"1h30m\"");
  }

  public long toMillis() {
    return duration.toMillis();
  }

  @Override
  public int compareTo(ReadableDuration other) {
    return duration.compareTo(other.duration);
  }

  @Override
  public String toString() {
    long remaining = duration.toNanos();
    if (remaining == 0) {
      return "0s";
    }
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < UNITS.length; i++) {
      if (remaining >= NANOS[i]) {
        text.append(remaining / NANOS[i]).append(UNITS[i]);
        remaining %= NANOS[i];
      }
    }
    return text.toString();
  }
}
