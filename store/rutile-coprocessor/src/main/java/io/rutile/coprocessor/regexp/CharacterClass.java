package io.rutile.coprocessor.regexp;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A set of code points, as sorted ranges that neither touch nor overlap. Surrogates are always
 * excluded. Immutable.
 */
final class CharacterClass {
  static final int MAX_CODE_POINT = 0x10FFFF;
  static final CharacterClass NONE = new CharacterClass(new int[0]);
  static final CharacterClass ALL = of(0, 0xD7FF, 0xE000, MAX_CODE_POINT);

  private static final int FIRST_SURROGATE = 0xD800;
  private static final int LAST_SURROGATE = 0xDFFF;

  /** The first and the last character of each range. */
  private final int[] ranges;

  /** A bit for each ASCII character. */
  private final long lowAscii;

  private final long highAscii;

  private CharacterClass(int[] ranges) {
    this.ranges = ranges;
    long low = 0;
    long high = 0;
    for (int character = 0; character < Long.SIZE; character++) {
      low |= search(character) ? 1L << character : 0;
      high |= search(character + Long.SIZE) ? 1L << character : 0;
    }
    lowAscii = low;
    highAscii = high;
  }

  /** Creates a class from inclusive (first, last) pairs, in any order. */
  static CharacterClass of(int... ranges) {
    List<int[]> sorted = new ArrayList<>();
    for (int i = 0; i < ranges.length; i += 2) {
      add(sorted, ranges[i], Math.min(ranges[i + 1], FIRST_SURROGATE - 1));
      add(sorted, Math.max(ranges[i], LAST_SURROGATE + 1), ranges[i + 1]);
    }
    sorted.sort((left, right) -> Integer.compare(left[0], right[0]));
    int[] merged = new int[sorted.size() * 2];
    int length = 0;
    for (int[] range : sorted) {
      if (length > 0 && range[0] <= merged[length - 1] + 1) {
        merged[length - 1] = Math.max(merged[length - 1], range[1]);
      } else {
        merged[length++] = range[0];
        merged[length++] = range[1];
      }
    }
    return new CharacterClass(Arrays.copyOf(merged, length));
  }

  private static void add(List<int[]> ranges, int first, int last) {
    if (first <= last) {
      ranges.add(new int[] {first, last});
    }
  }

  boolean contains(int character) {
    if (character < Long.SIZE) {
      return (lowAscii >> character & 1) != 0;
    }
    return character < 2 * Long.SIZE
        ? (highAscii >> character - Long.SIZE & 1) != 0
        : search(character);
  }

  private boolean search(int character) {
    int low = 0;
    int high = ranges.length / 2 - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (character < ranges[middle * 2]) {
        high = middle - 1;
      } else if (character > ranges[middle * 2 + 1]) {
        low = middle + 1;
      } else {
        return true;
      }
    }
    return false;
  }

  int[] ranges() {
    return ranges;
  }

  boolean isAscii() {
    return ranges.length == 0 || ranges[ranges.length - 1] < 0x80;
  }

  /** Returns the class's only character, or -1 if it does not have exactly one. */
  int single() {
    return ranges.length == 2 && ranges[0] == ranges[1] ? ranges[0] : -1;
  }

  CharacterClass union(CharacterClass other) {
    int[] combined = Arrays.copyOf(ranges, ranges.length + other.ranges.length);
    System.arraycopy(other.ranges, 0, combined, ranges.length, other.ranges.length);
    return of(combined);
  }

  CharacterClass negate() {
    int[] complement = new int[ranges.length + 2];
    int length = 0;
    int next = 0;
    for (int i = 0; i < ranges.length; i += 2) {
      if (ranges[i] > next) {
        complement[length++] = next;
        complement[length++] = ranges[i] - 1;
      }
      next = ranges[i + 1] + 1;
    }
    if (next <= MAX_CODE_POINT) {
      complement[length++] = next;
      complement[length++] = MAX_CODE_POINT;
    }
    return of(Arrays.copyOf(complement, length));
  }

  CharacterClass intersect(CharacterClass other) {
    return negate().union(other.negate()).negate();
  }

  CharacterClass subtract(CharacterClass other) {
    return intersect(other.negate());
  }
}
