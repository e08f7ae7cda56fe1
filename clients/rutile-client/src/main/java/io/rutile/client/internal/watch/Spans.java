package io.rutile.client.internal.watch;

import io.rutile.base.bytes.Bytes;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Divides the key range of a watch into adjacent spans, and tracks the resolved ts of each span.
 * Owned by the watch thread.
 */
final class Spans {
  /** A key range that lies within one region, or whose regions have not been looked up yet. */
  static final class Span {
    final byte[] start;
    final byte[] end;
    private long resolvedTs;

    /** The number of subscriptions that have ended since the span last advanced. */
    int failures;

    private Span(byte[] start, byte[] end, long resolvedTs) {
      this.start = start;
      this.end = end;
      this.resolvedTs = resolvedTs;
    }

    long resolvedTs() {
      return resolvedTs;
    }
  }

  private final NavigableMap<byte[], Span> byStart = new TreeMap<>(Bytes.ORDER);
  private final NavigableMap<Long, Integer> countByResolvedTs = new TreeMap<>();

  /** Adds a span, which overlaps no other. */
  Span add(byte[] start, byte[] end, long resolvedTs) {
    Span span = new Span(start, end, resolvedTs);
    byStart.put(start, span);
    adjustCount(resolvedTs, 1);
    return span;
  }

  void remove(Span span) {
    byStart.remove(span.start);
    adjustCount(span.resolvedTs, -1);
  }

  /** Merges two adjacent spans into one with the lower of their resolved timestamps. */
  Span join(Span first, Span second) {
    remove(first);
    remove(second);
    long resolvedTs = Math.min(first.resolvedTs, second.resolvedTs);
    return Bytes.compare(first.start, second.start) < 0
        ? add(first.start, second.end, resolvedTs)
        : add(second.start, first.end, resolvedTs);
  }

  boolean contains(Span span) {
    return byStart.get(span.start) == span;
  }

  void advance(Span span, long resolvedTs) {
    adjustCount(span.resolvedTs, -1);
    span.resolvedTs = resolvedTs;
    span.failures = 0;
    adjustCount(resolvedTs, 1);
  }

  private void adjustCount(long resolvedTs, int change) {
    countByResolvedTs.merge(resolvedTs, change, (a, b) -> a + b == 0 ? null : a + b);
  }

  /** Returns the minimum resolved ts of all spans. */
  long resolvedTs() {
    return countByResolvedTs.firstKey();
  }

  List<Span> neighbors(Span span) {
    return Stream.of(byStart.lowerEntry(span.start), byStart.higherEntry(span.start))
        .filter(Objects::nonNull)
        .map(Map.Entry::getValue)
        .toList();
  }

  /** Returns a view of all spans, in key order. */
  Collection<Span> all() {
    return byStart.values();
  }
}
