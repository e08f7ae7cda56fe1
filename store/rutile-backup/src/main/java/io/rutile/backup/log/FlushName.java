package io.rutile.backup.log;

import io.rutile.base.text.Texts;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The fields in the name of a flush's metadata file, in BR's format. Readers use them to skip files
 * without fetching them.
 *
 * @param minBeginTs the oldest start ts of its commit records
 */
record FlushName(long flushTs, long storeId, long minBeginTs, long minTs, long maxTs, long flags) {
  static final long NO_SCHEMA_FILES = 1;
  static final long EMPTY = 2;

  private static final Pattern PATTERN =
      Pattern.compile(".*/##-d#l#u#p#\\.meta".replace("#", "([0-9A-F]{16})"));

  /** Parses a metadata file's path. Returns empty for the name format of older TiKV versions. */
  static Optional<FlushName> parse(String path) {
    Matcher name = PATTERN.matcher(path);
    return name.matches()
        ? Optional.of(
            new FlushName(
                hex(name, 1), hex(name, 2), hex(name, 3), hex(name, 4), hex(name, 5), hex(name, 6)))
        : Optional.empty();
  }

  private static long hex(Matcher name, int group) {
    return Long.parseUnsignedLong(name.group(group), 16);
  }

  /** Returns whether the flush at this metadata path may have a timestamp in [fromTs, toTs]. */
  static boolean mayOverlap(String path, long fromTs, long toTs) {
    return parse(path).map(name -> overlaps(name.minTs, name.maxTs, fromTs, toTs)).orElse(true);
  }

  /**
   * Compares unsigned, because TiKV also logs the raw keys of API V1, and takes their last bytes
   * for a timestamp. For text, that has its top bit set.
   */
  static boolean overlaps(long minTs, long maxTs, long fromTs, long toTs) {
    return Long.compareUnsigned(maxTs, fromTs) >= 0 && Long.compareUnsigned(minTs, toTs) <= 0;
  }

  String path() {
    return LogLayout.METADATA
        + Texts.format(
            "%016X%016X-d%016Xl%016Xu%016Xp%016X.meta",
            flushTs, storeId, minBeginTs, minTs, maxTs, flags);
  }
}
