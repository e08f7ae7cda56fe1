package io.rutile.cli.pdctl;

import io.rutile.backup.coordinator.Timestamps;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.RutileException;
import io.rutile.bench.flags.SecondsConverter;
import io.rutile.cli.tikvctl.KeyText;
import io.rutile.cli.tikvctl.TikvCtlException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.TypeConversionException;

/**
 * The arguments of a subcommand: positional ones, and options as {@code --name=value} or {@code
 * --name value}. Unknown arguments are rejected, so that a mistake never looks like a success.
 */
final class Arguments {
  private final Subcommand subcommand;
  private final List<String> positional = new ArrayList<>();
  private final Map<String, String> options = new LinkedHashMap<>();

  /**
   * @throws PdCtlException if there are too many arguments, or an option is unknown or lacks its
   *     value
   */
  Arguments(Subcommand subcommand, List<String> words) {
    this.subcommand = subcommand;
    for (int i = 0; i < words.size(); i++) {
      String word = words.get(i);
      if (!word.startsWith("--")) {
        positional.add(word);
        continue;
      }
      int separator = word.indexOf('=');
      String name = word.substring(2, separator < 0 ? word.length() : separator);
      Boolean takesValue = subcommand.options().get(name);
      if (takesValue == null) {
        throw new PdCtlException("unknown option --" + name + "\nusage: " + subcommand.usage());
      }
      if (separator >= 0) {
        options.put(name, word.substring(separator + 1));
      } else if (takesValue && i + 1 < words.size()) {
        options.put(name, words.get(++i));
      } else if (takesValue) {
        throw usageError();
      } else {
        options.put(name, "true");
      }
    }
    if (positional.size() > subcommand.maxArguments()) {
      throw usageError();
    }
  }

  int count() {
    return positional.size();
  }

  boolean has(int index) {
    return index < positional.size();
  }

  String text(int index) {
    if (!has(index)) {
      throw usageError();
    }
    return positional.get(index);
  }

  String text(int index, String defaultValue) {
    return has(index) ? positional.get(index) : defaultValue;
  }

  long number(int index) {
    return parse(text(index));
  }

  static long parse(String text) {
    try {
      return Long.parseUnsignedLong(text);
    } catch (NumberFormatException e) {
      throw new PdCtlException(text + " is not an integer");
    }
  }

  /** Reads a number of seconds, or a duration such as {@code 1h30m}. */
  static long seconds(String text) {
    try {
      return isInteger(text) ? parse(text) : new SecondsConverter().convert(text);
    } catch (TypeConversionException e) {
      throw new PdCtlException(String.valueOf(e.getMessage()));
    }
  }

  /** Reads milliseconds since the Unix epoch, or a time with its zone. */
  static long epochMillis(String text) {
    if (isInteger(text)) {
      return parse(text);
    }
    try {
      return TimeStamp.physicalMillis(Timestamps.parse(text));
    } catch (RutileException e) {
      throw new PdCtlException(
          text + " is not a time: use Unix milliseconds, or a value such as 2026-01-31T12:00:00Z");
    }
  }

  private static boolean isInteger(String text) {
    return text.matches("[-+]?\\d+");
  }

  double decimal(int index) {
    String text = text(index);
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException e) {
      throw new PdCtlException(text + " is not a number");
    }
  }

  List<String> listFrom(int index) {
    return positional.subList(Math.min(index, positional.size()), positional.size());
  }

  String option(String name, String defaultValue) {
    return options.getOrDefault(name, defaultValue);
  }

  boolean flag(String name) {
    return options.containsKey(name);
  }

  PdCtlException usageError() {
    return new PdCtlException("usage: " + subcommand.usage());
  }

  /** Parses a key in the notation of {@code --format}; {@code encode} uses backslash escapes. */
  byte[] key(String text, String defaultFormat) {
    String format = option("format", defaultFormat);
    try {
      return switch (format) {
        case "raw" -> text.getBytes(StandardCharsets.UTF_8);
        case "encode" -> KeyText.unescape(text);
        case "hex" -> KeyText.ofHex(text);
        default -> throw new PdCtlException("format must be raw, encode or hex, not " + format);
      };
    } catch (TikvCtlException e) {
      throw new PdCtlException(String.valueOf(e.getMessage()));
    }
  }
}
