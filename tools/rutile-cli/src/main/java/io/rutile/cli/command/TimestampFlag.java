package io.rutile.cli.command;

import io.rutile.backup.coordinator.Timestamps;
import io.rutile.base.error.RutileException;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a flag that is a TSO timestamp or a time. */
public final class TimestampFlag implements ITypeConverter<Long> {
  @Override
  public Long convert(String text) {
    try {
      return Timestamps.parse(text);
    } catch (RutileException e) {
      throw new TypeConversionException(e.getMessage());
    }
  }
}
