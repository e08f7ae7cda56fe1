package io.rutile.pd.schedule.schedulers;

import io.rutile.base.text.Texts;
import java.util.Map;

/** Parses and validates numeric scheduler settings. Stateless. */
final class Settings {
  private Settings() {}

  /**
   * @throws SchedulerException unless the value is an integer within the bounds
   */
  static int whole(Map<String, ?> settings, String key, int otherwise, int least, int most) {
    Object value = settings.get(key);
    if (value == null) {
      return otherwise;
    }
    try {
      int number = Integer.parseInt(value.toString());
      if (number >= least && number <= most) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Reported below, like any other invalid value.
    }
    throw new SchedulerException(
        Texts.format("%s must be from %d to %d, not %s", key, least, most, value));
  }

  /**
   * @throws SchedulerException unless the value is a number within the bounds
   */
  static double decimal(
      Map<String, ?> settings, String key, double otherwise, double least, double most) {
    Object value = settings.get(key);
    if (value == null) {
      return otherwise;
    }
    try {
      double number = Double.parseDouble(value.toString());
      if (number >= least && number <= most) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Reported below, like any other invalid value.
    }
    throw new SchedulerException(
        Texts.format("%s must be from %s to %s, not %s", key, least, most, value));
  }
}
