package io.rutile.coprocessor.eval;

import java.time.ZoneId;
import java.time.zone.ZoneRulesProvider;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Resolves a request's time zone. */
public final class TimeZones {
  private static final int DAY_SECONDS = 24 * 3600;

  /** Zone names that TiKV's tz database has and Java's lacks, with their equivalents. */
  private static final Map<String, String> ALIASES =
      Map.of(
          "EST", "Etc/GMT+5",
          "MST", "Etc/GMT+7",
          "HST", "Etc/GMT+10",
          "GMT+0", "Etc/GMT",
          "GMT-0", "Etc/GMT",
          "ROC", "Asia/Taipei",
          "US/Pacific-New", "America/Los_Angeles");

  /** Caches zones by name. Only valid names are stored, so it holds a few hundred at most. */
  private static final Map<String, Zone> BY_NAME = new ConcurrentHashMap<>();

  private TimeZones() {}

  /**
   * @param name a case-sensitive tz database name, "System" for this process's zone, or empty to
   *     use the offset
   */
  public static Zone of(String name, long offsetSeconds) {
    if (name.isEmpty()) {
      if (Math.abs(offsetSeconds) >= DAY_SECONDS) {
        throw unknownZone("offset " + offsetSeconds + "s");
      }
      return Zone.ofOffset((int) offsetSeconds);
    }
    if (name.equalsIgnoreCase("System")) {
      return Zone.of(ZoneId.systemDefault());
    }
    return BY_NAME.computeIfAbsent(name, TimeZones::load);
  }

  private static Zone load(String name) {
    String id = ALIASES.getOrDefault(name, name);
    if (!ZoneRulesProvider.getAvailableZoneIds().contains(id)) {
      throw unknownZone(name);
    }
    return Zone.of(ZoneId.of(id));
  }

  private static PlanException unknownZone(String zone) {
    return new PlanException("evaluation failed: unknown or incorrect time zone: " + zone);
  }
}
