package io.rutile.bench.flags;

import io.rutile.base.config.ReadableDuration;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads a flag in whole seconds: a plain number, or a duration such as {@code 1h30m}. */
public final class SecondsConverter implements ITypeConverter<Integer> {
  @Override
  public Integer convert(String text) {
    try {
      if (text.matches("[-+]?\\d+")) {
        return Integer.valueOf(text);
      }
      Duration duration = ReadableDuration.parse(text).duration();
      if (duration.toNanosPart() != 0) {
        throw new TypeConversionException("'" + text + "' is not a whole number of seconds");
      }
      return Math.toIntExact(duration.toSeconds());
    } catch (NumberFormatException | ArithmeticException e) {
      throw new TypeConversionException("'" + text + "' is too long");
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(
          "'" + text + "' is not a duration: use seconds, or a value such as 5s, 1h30m or 7d");
    }
  }
}
