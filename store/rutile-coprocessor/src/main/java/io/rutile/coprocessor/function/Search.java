package io.rutile.coprocessor.function;

import io.rutile.base.threshold.Threshold;

/**
 * Substring search over bytes, forward or backward, in linear time. It uses naive search while that
 * is cheap, which is nearly always, and otherwise switches to Knuth-Morris-Pratt.
 */
final class Search {
  static final int NONE = -1;

  /**
   * The average number of comparisons per position above which the search switches to
   * Knuth-Morris-Pratt.
   */
  private static final int COST = Threshold.of(4);

  private static final int FREE_COST = Threshold.of(64);

  private Search() {}

  /** The start of the first {@code part[partFrom, partTo)} in {@code text[from, to)}, or NONE. */
  static int first(byte[] text, int from, int to, byte[] part, int partFrom, int partTo) {
    int length = partTo - partFrom;
    int found = find(text, from, to - from, part, partFrom, length, 1);
    return found == NONE ? NONE : from + found;
  }

  /** The start of the last occurrence, or NONE. */
  static int last(byte[] text, int from, int to, byte[] part, int partFrom, int partTo) {
    int length = partTo - partFrom;
    int found = find(text, to - 1, to - from, part, partTo - 1, length, -1);
    return found == NONE ? NONE : to - found - length;
  }

  /**
   * Searches in the direction of {@code step} (1 or -1). Returns the distance from the starting
   * position to the match, or NONE.
   */
  private static int find(
      byte[] text, int textAt, int textLength, byte[] part, int partAt, int length, int step) {
    if (length == 0) {
      return 0;
    }
    byte first = part[partAt];
    long cost = 0;
    for (int i = 0; i <= textLength - length; i++) {
      if (text[textAt + i * step] != first) {
        continue;
      }
      int same = 1;
      while (same < length && text[textAt + (i + same) * step] == part[partAt + same * step]) {
        same++;
      }
      if (same == length) {
        return i;
      }
      cost += same;
      if (cost > (long) COST * i + FREE_COST) {
        int found =
            findWithKmp(text, textAt + i * step, textLength - i, part, partAt, length, step);
        return found == NONE ? NONE : i + found;
      }
    }
    return NONE;
  }

  private static int findWithKmp(
      byte[] text, int textAt, int textLength, byte[] part, int partAt, int length, int step) {
    int[] borders = borders(part, partAt, length, step);
    int same = 0;
    for (int i = 0; i < textLength; i++) {
      byte next = text[textAt + i * step];
      while (same > 0 && part[partAt + same * step] != next) {
        same = borders[same - 1];
      }
      if (part[partAt + same * step] == next) {
        same++;
      }
      if (same == length) {
        return i - length + 1;
      }
    }
    return NONE;
  }

  /** The failure function: the length of the longest proper border of each prefix. */
  private static int[] borders(byte[] part, int partAt, int length, int step) {
    int[] borders = new int[length];
    int same = 0;
    for (int i = 1; i < length; i++) {
      byte next = part[partAt + i * step];
      while (same > 0 && part[partAt + same * step] != next) {
        same = borders[same - 1];
      }
      if (part[partAt + same * step] == next) {
        same++;
      }
      borders[i] = same;
    }
    return borders;
  }
}
