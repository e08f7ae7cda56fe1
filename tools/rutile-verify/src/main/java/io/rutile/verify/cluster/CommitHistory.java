package io.rutile.verify.cluster;

import io.rutile.base.text.Texts;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The oracle of {@link DataMovementSim}: every version that was committed, as its client knows it.
 * A client that lost the response to its commit asks the primary key for the commit ts; no value is
 * ever read from a store, a feed, a log or a backup.
 */
final class CommitHistory {
  /** What wrote a version. */
  enum Origin {
    TRANSACTION,
    FLASHBACK,
    /** An ingested file, which neither feeds nor logs carry. */
    IMPORT
  }

  /**
   * @param value empty for a delete
   */
  record Version(String key, long commitTs, Optional<String> value, Origin origin) {
    @Override
    public String toString() {
      return origin + " " + key + "@" + commitTs + " = " + abbreviate(value.orElse("(deleted)"));
    }
  }

  private static final int SHOWN_CHARACTERS = 30;

  private final Map<String, NavigableMap<Long, Version>> keys = new TreeMap<>();

  void add(long commitTs, Map<String, Optional<String>> writes, Origin origin) {
    writes.forEach((key, value) ->
        keys.computeIfAbsent(key, any -> new TreeMap<>())
            .put(commitTs, new Version(key, commitTs, value, origin)));
  }

  private NavigableMap<Long, Version> versions(String key) {
    return keys.getOrDefault(key, Collections.emptyNavigableMap());
  }

  @Nullable Version version(String key, long commitTs) {
    return versions(key).get(commitTs);
  }

  Optional<String> valueAt(String key, long timestamp) {
    Map.Entry<Long, Version> newest = versions(key).floorEntry(timestamp);
    return newest == null ? Optional.empty() : newest.getValue().value();
  }

  /**
   * The versions in {@code (afterTs, upToTs]} that a feed or a log must carry. A flashback may skip
   * a key that already has the old value.
   */
  List<Version> changes(long afterTs, long upToTs) {
    return keys.values().stream()
        .flatMap(versions -> versions.tailMap(afterTs, false).values().stream())
        .filter(version -> version.commitTs() <= upToTs && isChange(version))
        .sorted(Comparator.comparingLong(Version::commitTs))
        .toList();
  }

  private boolean isChange(Version version) {
    return switch (version.origin()) {
      case TRANSACTION -> true;
      case FLASHBACK -> !version.value().equals(valueAt(version.key(), version.commitTs() - 1));
      case IMPORT -> false;
    };
  }

  /**
   * Requires that a cluster shows exactly the snapshot at a timestamp.
   *
   * @param what names the cluster in the violation
   * @param read reads a key from it
   */
  void verify(String what, long timestamp, Function<String, Optional<String>> read) {
    for (String key : Table.allKeys()) {
      Optional<String> found = read.apply(key);
      Optional<String> expected = valueAt(key, timestamp);
      if (!found.equals(expected)) {
        throw new ClusterViolation(
            Texts.format(
                "%s has %s = %s, but at %d it was %s",
                what,
                key,
                found.map(CommitHistory::abbreviate),
                timestamp,
                versions(key).floorEntry(timestamp)));
      }
    }
  }

  static String abbreviate(String value) {
    return value.length() <= SHOWN_CHARACTERS
        ? value
        : value.substring(0, SHOWN_CHARACTERS) + "... (" + value.length() + " bytes)";
  }
}
