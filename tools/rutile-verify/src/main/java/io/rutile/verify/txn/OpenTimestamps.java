package io.rutile.verify.txn;

import java.util.OptionalLong;
import java.util.TreeMap;

/** The start timestamps in use. The GC safe point stays below all of them. */
final class OpenTimestamps {
  private final TreeMap<Long, Integer> counts = new TreeMap<>();

  void begin(long startTs) {
    counts.merge(startTs, 1, Integer::sum);
  }

  void end(long startTs) {
    counts.computeIfPresent(startTs, (key, count) -> count == 1 ? null : count - 1);
  }

  OptionalLong oldest() {
    return counts.isEmpty() ? OptionalLong.empty() : OptionalLong.of(counts.firstKey());
  }
}
