package io.rutile.coprocessor.function;

import io.rutile.base.threshold.Threshold;

/**
 * Substring search over bytes, forward or backward, in linear time. It uses naive search while that
 * is cheap, which is nearly always, and otherwise switches to Knuth-Morris-Pratt.
 */
final class Search {
  static final int NONE = -1;

  /** Above this average of comparisons per position, the search switches to Knuth-Morris-Pratt. */
  private static final int MAX_COMPARISONS_PER_POSITION = Threshold.of(4);

  private static final int COMPARISON_ALLOWANCE = Threshold.of(64);

  private Search() {}

  /**
   * The start of the first {@code needle[needleFrom, needleTo)} in {@code text[from, to)}, or NONE.
   */
  static int indexOf(byte[] text, int from, int to, byte[] needle, int needleFrom, int needleTo) {
    int length = needleTo - needleFrom;
    int found = find(text, from, to - from, needle, needleFrom, length, 1);
    return found == NONE ? NONE : from + found;
  }

  /** The start of the last occurrence, or NONE. */
  static int lastIndexOf(
      byte[] text, int from, int to, byte[] needle, int needleFrom, int needleTo) {
    int length = needleTo - needleFrom;
    int found = find(text, to - 1, to - from, needle, needleTo - 1, length, -1);
    return found == NONE ? NONE : to - found - length;
  }

  /**
   * Searches in the direction of {@code step} (1 or -1). Returns the distance from the starting
   * position to the match, or NONE.
   */
  private static int find(
      byte[] text,
      int textStart,
      int textLength,
      byte[] needle,
      int needleStart,
      int length,
      int step) {
    if (length == 0) {
      return 0;
    }
    byte first = needle[needleStart];
    long comparisons = 0;
    for (int i = 0; i <= textLength - length; i++) {
      if (text[textStart + i * step] != first) {
        continue;
      }
      int matchedLength = 1;
      while (matchedLength < length
          && text[textStart + (i + matchedLength) * step]
              == needle[needleStart + matchedLength * step]) {
        matchedLength++;
      }
      if (matchedLength == length) {
        return i;
      }
      comparisons += matchedLength;
      if (comparisons > (long) MAX_COMPARISONS_PER_POSITION * i + COMPARISON_ALLOWANCE) {
        int found =
            findWithKmp(
                text, textStart + i * step, textLength - i, needle, needleStart, length, step);
        return found == NONE ? NONE : i + found;
      }
    }
    return NONE;
  }

  private static int findWithKmp(
      byte[] text,
      int textStart,
      int textLength,
      byte[] needle,
      int needleStart,
      int length,
      int step) {
    int[] borders = borders(needle, needleStart, length, step);
    int matchedLength = 0;
    for (int i = 0; i < textLength; i++) {
      byte next = text[textStart + i * step];
      while (matchedLength > 0 && needle[needleStart + matchedLength * step] != next) {
        matchedLength = borders[matchedLength - 1];
      }
      if (needle[needleStart + matchedLength * step] == next) {
        matchedLength++;
      }
      if (matchedLength == length) {
        return i - length + 1;
      }
    }
    return NONE;
  }

  /** The failure function: the length of the longest proper border of each prefix. */
  private static int[] borders(byte[] needle, int needleStart, int length, int step) {
    int[] borders = new int[length];
    int matchedLength = 0;
    for (int i = 1; i < length; i++) {
      byte next = needle[needleStart + i * step];
      while (matchedLength > 0 && needle[needleStart + matchedLength * step] != next) {
        matchedLength = borders[matchedLength - 1];
      }
      if (needle[needleStart + matchedLength * step] == next) {
        matchedLength++;
      }
      borders[i] = matchedLength;
    }
    return borders;
  }
}
