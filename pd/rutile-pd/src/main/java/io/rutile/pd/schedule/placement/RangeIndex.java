package io.rutile.pd.schedule.placement;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * An index of rules by key range, which finds the rules that cover a key. Immutable.
 *
 * <p>The starts and ends of all ranges cut the key space into segments. The ranges are kept in an
 * interval tree over those segments, so memory is linear in the number of ranges however much they
 * overlap.
 */
final class RangeIndex<T> {
  /** A rule's range, as the segments [{@code first}, {@code end}), and the index of the rule. */
  private record Span(int first, int end, int rule) {}

  private final List<T> rules;

  /** The first key of each segment, beginning with the empty key. */
  private final byte[][] starts;

  /**
   * The interval tree, sorted by first segment. The middle element of any slice is the root of that
   * slice's subtree.
   */
  private final List<Span> spans = new ArrayList<>();

  /** The greatest end in each span's subtree. */
  private final int[] maxEnds;

  RangeIndex(List<T> rules, Function<T, List<KeyRange>> ranges) {
    this.rules = rules;
    TreeSet<byte[]> boundaries = new TreeSet<>(Bytes.ORDER);
    boundaries.add(Bytes.EMPTY);
    for (T rule : rules) {
      for (KeyRange range : ranges.apply(rule)) {
        boundaries.add(range.start());
        boundaries.add(range.end());
      }
    }
    this.starts = boundaries.toArray(byte[][]::new);
    for (int i = 0; i < rules.size(); i++) {
      for (KeyRange range : ranges.apply(rules.get(i))) {
        int end = range.end().length == 0 ? starts.length : segmentOf(range.end());
        spans.add(new Span(segmentOf(range.start()), end, i));
      }
    }
    spans.sort(Comparator.comparingInt(Span::first));
    this.maxEnds = new int[spans.size()];
    fillMaxEnds(0, spans.size());
  }

  private int fillMaxEnds(int from, int to) {
    if (from == to) {
      return 0;
    }
    int root = (from + to) >>> 1;
    int below = Math.max(fillMaxEnds(from, root), fillMaxEnds(root + 1, to));
    maxEnds[root] = Math.max(spans.get(root).end(), below);
    return maxEnds[root];
  }

  private int segmentOf(byte[] key) {
    int found = Arrays.binarySearch(starts, key, Bytes.ORDER);
    return found >= 0 ? found : -found - 2;
  }

  int segmentCount() {
    return starts.length;
  }

  KeyRange segment(int index) {
    return new KeyRange(starts[index], index + 1 < starts.length ? starts[index + 1] : Bytes.EMPTY);
  }

  /** The rules that cover a key, in their original order. */
  List<T> at(byte[] key) {
    return covering(segmentOf(key));
  }

  /** The rules that cover a range, in their original order; none if it crosses a boundary. */
  List<T> coveringRange(byte[] start, byte[] end) {
    int next = segmentOf(start) + 1;
    boolean crosses =
        next < starts.length && (end.length == 0 || Bytes.compare(starts[next], end) < 0);
    return crosses ? List.of() : covering(next - 1);
  }

  private List<T> covering(int segment) {
    List<Span> found = new ArrayList<>();
    collect(segment, 0, spans.size(), found);
    found.sort(Comparator.comparingInt(Span::rule));
    List<T> covering = new ArrayList<>(found.size());
    int previous = -1;
    for (Span span : found) {
      if (span.rule() != previous) {
        covering.add(rules.get(span.rule()));
        previous = span.rule();
      }
    }
    return covering;
  }

  private void collect(int segment, int from, int to, List<Span> found) {
    int root = (from + to) >>> 1;
    if (from == to || maxEnds[root] <= segment) {
      return;
    }
    collect(segment, from, root, found);
    Span span = spans.get(root);
    if (span.first() <= segment) {
      if (segment < span.end()) {
        found.add(span);
      }
      collect(segment, root + 1, to, found);
    }
  }

  /** Boundaries strictly between two keys; an empty end is unbounded. */
  List<byte[]> boundariesWithin(byte[] start, byte[] end) {
    List<byte[]> keys = new ArrayList<>();
    for (int i = segmentOf(start) + 1; i < starts.length; i++) {
      if (end.length > 0 && Bytes.compare(starts[i], end) >= 0) {
        break;
      }
      keys.add(starts[i]);
    }
    return keys;
  }
}
