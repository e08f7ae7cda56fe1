package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.ByteWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A set of test keys with a common prefix. A flashback or a bulk change takes exclusive use of a
 * table, as DDL does in TiDB. Tables are not aligned with regions, so such a change can still
 * affect transactions on other tables.
 *
 * @param keys the table's keys, in order
 */
record Table(String prefix, boolean raw, List<String> keys) {
  /** Key suffixes that exercise the boundaries of the memcomparable encoding and of the table. */
  private static final List<String> EDGE_CASE_SUFFIXES =
      List.of("", "\0", "\0\0", "\0".repeat(7), "\0".repeat(8), "\377", "\377".repeat(8), "\200/%");

  private static final int KEYS = 8;
  private static final int MAX_SUFFIX_BYTES = 12;

  /** Long values are stored in the default CF, separately from their write records. */
  private static final int MIN_LONG_VALUE_BYTES = 230;

  private static final int MAX_LONG_VALUE_BYTES = 900;

  /**
   * The prefix of a row: the ID of its only column, followed by the type of that column's datum.
   */
  private static final String COLUMN_ID = "\10\4";

  private static final char COMPACT_BYTES = 2;

  static Table generate(String prefix, boolean raw, SplittableRandom random) {
    SortedSet<String> keys = new TreeSet<>();
    while (keys.size() < KEYS) {
      byte[] suffix = new byte[random.nextInt(MAX_SUFFIX_BYTES)];
      random.nextBytes(suffix);
      keys.add(
          prefix
              + (random.nextBoolean()
                  ? RandomChoices.oneOf(random, EDGE_CASE_SUFFIXES)
                  : Latin1.text(suffix)));
    }
    return new Table(prefix, raw, List.copyOf(keys));
  }

  boolean belongsToTidb() {
    return prefix.contains("t\200");
  }

  /** The table's range of user keys. */
  KeyRange range() {
    return KeyRange.withPrefix(Latin1.bytes(prefix));
  }

  List<String> keysIn(byte[] start, byte[] end) {
    return keys.stream().filter(key -> Bytes.inRange(Latin1.bytes(key), start, end)).toList();
  }

  /** Returns a random delete, short value or long value. */
  static Optional<String> randomValue(SplittableRandom random, String key) {
    return randomValue(random, key, random.nextBoolean());
  }

  static Optional<String> randomValue(SplittableRandom random, String key, boolean isLong) {
    return random.nextInt(5) == 0 ? Optional.empty() : Optional.of(randomRow(random, key, isLong));
  }

  /** Returns a unique single-column row whose value contains its key. */
  static String randomRow(SplittableRandom random, String key, boolean isLong) {
    int padding = isLong ? random.nextInt(MIN_LONG_VALUE_BYTES, MAX_LONG_VALUE_BYTES) : 0;
    String text = Long.toHexString(random.nextLong()) + "x".repeat(padding) + ":" + key;
    return row(Latin1.bytes(text));
  }

  private static String row(byte[] column) {
    byte[] datum =
        new ByteWriter().writeByte(COMPACT_BYTES).writeCompactBytes(column).toByteArray();
    return COLUMN_ID + Latin1.text(datum);
  }

  /** Decodes the datums that a query returned into rows by key. */
  static Map<String, String> decodeRows(ByteString datums) {
    Map<String, String> rows = new TreeMap<>();
    ByteReader reader = new ByteReader(datums.toByteArray());
    while (reader.hasRemaining()) {
      require(reader.readByte() == COMPACT_BYTES, "a query returned another type");
      byte[] column = reader.readCompactBytes();
      String text = Latin1.text(column);
      String before = rows.put(text.substring(text.indexOf(':') + 1), row(column));
      require(before == null, "a query returned a row twice");
    }
    return rows;
  }
}
