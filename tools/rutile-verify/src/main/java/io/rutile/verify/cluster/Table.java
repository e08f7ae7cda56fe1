package io.rutile.verify.cluster;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * A range of keys that a flashback or an import claims for itself, as DDL does in TiDB. Tables do
 * not line up with regions, so transactions on other tables still run into a flashback.
 */
enum Table {
  FIRST('a'),
  SECOND('g'),
  THIRD('m'),
  FOURTH('s');

  private static final int KEYS = 6;

  /** Long values are stored in the default CF, apart from their write records. */
  private static final int LONG_VALUE_BYTES_MIN = 256;

  private static final int LONG_VALUE_BYTES_MAX = 1500;

  private final char firstLetter;

  Table(char firstLetter) {
    this.firstLetter = firstLetter;
  }

  static Table any(SplittableRandom random) {
    return values()[random.nextInt(values().length)];
  }

  static List<String> allKeys() {
    return Arrays.stream(values()).flatMap(table -> table.keys().stream()).toList();
  }

  List<String> keys() {
    return IntStream.range(0, KEYS).mapToObj(i -> (char) (firstLetter + i) + "-row").toList();
  }

  /** The inclusive start, as a user key. */
  byte[] start() {
    return new byte[] {(byte) firstLetter};
  }

  /** The exclusive end, as a user key. */
  byte[] end() {
    return new byte[] {(byte) (firstLetter + KEYS)};
  }

  /** A delete, a short value or a long one. A value names its key and its writer. */
  static Optional<String> anyValue(SplittableRandom random, String key, long startTs) {
    String value = key + ":" + startTs;
    return switch (random.nextInt(5)) {
      case 0 -> Optional.empty();
      case 1, 2 -> Optional.of(value);
      default ->
          Optional.of(
              value + "x".repeat(random.nextInt(LONG_VALUE_BYTES_MIN, LONG_VALUE_BYTES_MAX)));
    };
  }
}
