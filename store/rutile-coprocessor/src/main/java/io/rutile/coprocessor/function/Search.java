package io.rutile.coprocessor.function;

import io.rutile.base.threshold.Threshold;

/**
 * Finds bytes in bytes, forwards or backwards, in time that is linear in both. It compares at each
 * place as long as that costs little, which is nearly always, and else goes on by Knuth, Morris and
 * Pratt's method.
 */
final class Search {
  static final int NONE = -1;

  /** Comparisons that are allowed for each place, on average. */
  private static final int COST = Threshold.of(4);

  private static final int FREE_COST = Threshold.of(64);

  private Search() {}

  /** Where {@code part[partFrom, partTo)} first begins in {@code text[from, to)}. */
  static int first(byte[] text, int from, int to, byte[] part, int partFrom, int partTo) {
    int length = partTo - partFrom;
    int found = find(text, from, to - from, part, partFrom, length, 1);
    return found == NONE ? NONE : from + found;
  }

  /** Where it last begins. */
  static int last(byte[] text, int from, int to, byte[] part, int partFrom, int partTo) {
    int length = partTo - partFrom;
    int found = find(text, to - 1, to - from, part, partTo - 1, length, -1);
    return found == NONE ? NONE : to - found - length;
  }

  /** Both are read from their first place on in steps of 1 or -1; gives the number of steps. */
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
        int found = findSurely(text, textAt + i * step, textLength - i, part, partAt, length, step);
        return found == NONE ? NONE : i + found;
      }
    }
    return NONE;
  }

  private static int findSurely(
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

  /** For each beginning of the part, how much of its end is a beginning too. */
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
