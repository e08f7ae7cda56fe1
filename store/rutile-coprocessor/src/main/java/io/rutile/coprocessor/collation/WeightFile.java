package io.rutile.coprocessor.collation;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.List;

/**
 * Reads the weight tables in this package's resources. Each file's header describes its content.
 */
final class WeightFile {
  /** Receives one line: a range of characters and its rule. */
  @FunctionalInterface
  interface RangeConsumer {
    void accept(int first, int last, String rule);
  }

  private WeightFile() {}

  static List<String> read(String name) {
    try (InputStream file = WeightFile.class.getResourceAsStream(name)) {
      if (file == null) {
        throw new IllegalStateException("missing resource " + name);
      }
      return new BufferedReader(new InputStreamReader(file, UTF_8))
          .lines()
          .filter(line -> !line.startsWith("#"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Receives a character and its weight. */
  @FunctionalInterface
  interface WeightConsumer {
    void accept(int character, int weight);
  }

  /** Reads a file whose lines begin with the weight of their first character. */
  static void readOrder(String name, WeightConsumer consumer) {
    for (String line : read(name)) {
      int space = line.indexOf(' ');
      int weight = HexFormat.fromHexDigits(line, 0, space);
      for (int character : line.substring(space + 1).codePoints().toArray()) {
        consumer.accept(character, weight++);
      }
    }
  }

  static void readRanges(String name, RangeConsumer consumer) {
    for (String line : read(name)) {
      int space = line.indexOf(' ');
      int end = space < 0 ? line.length() : space;
      int dash = line.indexOf('-');
      int first = HexFormat.fromHexDigits(line, 0, dash < 0 ? end : dash);
      int last = dash < 0 ? first : HexFormat.fromHexDigits(line, dash + 1, end);
      consumer.accept(first, last, space < 0 ? "" : line.substring(space + 1));
    }
  }
}
