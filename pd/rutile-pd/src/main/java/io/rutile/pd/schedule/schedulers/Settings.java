package io.rutile.pd.schedule.schedulers;

import io.rutile.base.text.Texts;
import java.util.Map;

/** Values from a scheduler's settings. Stateless. */
final class Settings {
  private Settings() {}

  /**
   * @throws SchedulerException when it is no whole number from least to most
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
      // Refused below, as every other value that is out of bounds.
    }
    throw new SchedulerException(
        Texts.format("%s must be from %d to %d, not %s", key, least, most, value));
  }

  /**
   * @throws SchedulerException when it is no number from least to most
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
      // Refused below, as every other value that is out of bounds.
    }
    throw new SchedulerException(
        Texts.format("%s must be from %s to %s, not %s", key, least, most, value));
  }
}
