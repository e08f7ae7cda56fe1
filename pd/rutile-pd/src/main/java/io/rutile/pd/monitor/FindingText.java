package io.rutile.pd.monitor;

import io.rutile.base.text.Texts;
import java.time.Duration;
import java.util.Collection;
import java.util.List;

/** Formats counts, lists and durations for findings and events. */
final class FindingText {
  private static final int MAX_LISTED = 8;

  private FindingText() {}

  /** Formats a count, such as "1 region is" or "1,200 regions are". */
  static String count(long count, String singular, String plural) {
    return Texts.format("%,d %s", count, count == 1 ? singular : plural);
  }

  /** Formats store IDs, such as "store 4" or "stores 4, 5 and 6". */
  static String stores(Collection<Long> ids) {
    List<String> names = ids.stream().sorted().map(String::valueOf).toList();
    if (names.size() == 1) {
      return "store " + names.getFirst();
    }
    int listed = Math.min(names.size() - 1, MAX_LISTED);
    String rest = listed == names.size() - 1 ? names.getLast() : (names.size() - listed) + " more";
    return "stores " + String.join(", ", names.subList(0, listed)) + " and " + rest;
  }

  /** Formats a duration in the largest unit that gives a value of at least 2. */
  static String duration(long millis) {
    Duration time = Duration.ofMillis(Math.max(0, millis));
    if (time.toDays() >= 2) {
      return time.toDays() + " days";
    }
    if (time.toHours() >= 2) {
      return time.toHours() + " h";
    }
    if (time.toMinutes() >= 2) {
      return time.toMinutes() + " min";
    }
    return time.toSeconds() >= 2 ? time.toSeconds() + " s" : time.toMillis() + " ms";
  }
}
