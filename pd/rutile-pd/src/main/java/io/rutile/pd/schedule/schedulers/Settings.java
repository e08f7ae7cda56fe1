package io.rutile.pd.schedule.schedulers;

import io.rutile.base.text.Texts;
import java.util.Map;

/** Parses and validates numeric scheduler settings. Stateless. */
final class Settings {
  private Settings() {}

  /**
   * @throws SchedulerException unless the value is an integer within the bounds
   */
  static int integer(Map<String, ?> settings, String key, int defaultValue, int min, int max) {
    Object value = settings.get(key);
    if (value == null) {
      return defaultValue;
    }
    try {
      int number = Integer.parseInt(value.toString());
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Reported below, like any other invalid value.
    }
    throw new SchedulerException(
        Texts.format("%s must be from %d to %d, not %s", key, min, max, value));
  }

  /**
   * @throws SchedulerException unless the value is a number within the bounds
   */
  static double decimal(
      Map<String, ?> settings, String key, double defaultValue, double min, double max) {
    Object value = settings.get(key);
    if (value == null) {
      return defaultValue;
    }
    try {
      double number = Double.parseDouble(value.toString());
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Reported below, like any other invalid value.
    }
    throw new SchedulerException(
        Texts.format("%s must be from %s to %s, not %s", key, min, max, value));
  }
}
