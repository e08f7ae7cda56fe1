package io.rutile.coprocessor.collation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * The primary weights of the Unicode Collation Algorithm. A character has zero or more weights;
 * those after the first are its tail.
 *
 * <p>A paged table holds one int per listed character: the first weight in the low half, and in the
 * high half the offset of the tail in {@link #tails}, or 0 if there is no tail. An unlisted
 * character has two implicit weights, which are computed. Immutable.
 */
final class UnicodeWeights {
  private static final int PAGE_SIZE = 256;
  private static final int NO_OFFSET = 0;

  /**
   * Marks an unlisted character. No listed character has this value, since a tail requires a first
   * weight.
   */
  private static final int UNLISTED = 0xFFFF0000;

  private static final int DEFAULT_BASE = 0xFBC0;
  private static final int MIN_BASE = 0xFB00;

  /** A range of characters whose implicit weights do not start at {@link #DEFAULT_BASE}. */
  private record BaseRange(int first, int last, int base) {}

  private final int[][] pages;
  private final List<BaseRange> baseRanges = new ArrayList<>();

  /** The concatenated tails, each a count followed by that many weights. */
  private final char[] tails;

  private UnicodeWeights(String file, int characters) {
    pages = new int[characters / PAGE_SIZE][];
    Map<String, Integer> offsets = new HashMap<>();
    StringBuilder builder = new StringBuilder("\0");
    WeightFile.readRanges(
        file,
        (first, last, rule) -> {
          if (rule.startsWith("@")) {
            baseRanges.add(
                new BaseRange(first, last, HexFormat.fromHexDigits(rule, 1, rule.length())));
            return;
          }
          boolean incrementing = rule.indexOf('+') >= 0;
          char[] weights = parseWeights(rule);
          for (int character = first; character <= last; character++) {
            put(character, weights, offsets, builder);
            if (incrementing) {
              weights[weights.length - 1]++;
            }
          }
        });
    tails = builder.toString().toCharArray();
  }

  /** Loads the UCA 4.0.0 weights, which cover only the Basic Multilingual Plane. */
  static UnicodeWeights version4() {
    return new UnicodeWeights("unicode-4.0.0.txt", 0x10000);
  }

  static UnicodeWeights version9() {
    return new UnicodeWeights("unicode-9.0.0.txt", 0x2CF00);
  }

  private static char[] parseWeights(String rule) {
    if (rule.isEmpty()) {
      return new char[0];
    }
    String[] words = rule.replace("+", "").split(" ");
    char[] weights = new char[words.length];
    for (int i = 0; i < weights.length; i++) {
      weights[i] = (char) HexFormat.fromHexDigits(words[i]);
    }
    return weights;
  }

  private void put(
      int character, char[] weights, Map<String, Integer> offsets, StringBuilder builder) {
    int[] page = pages[character / PAGE_SIZE];
    if (page == null) {
      page = new int[PAGE_SIZE];
      Arrays.fill(page, UNLISTED);
      pages[character / PAGE_SIZE] = page;
    }
    int offset = NO_OFFSET;
    if (weights.length > 1) {
      String tail = (char) (weights.length - 1) + new String(weights, 1, weights.length - 1);
      offset =
          offsets.computeIfAbsent(
              tail,
              key -> {
                int pos = builder.length();
                builder.append(key);
                return pos;
              });
    }
    page[character % PAGE_SIZE] = offset << 16 | (weights.length == 0 ? 0 : weights[0]);
  }

  /**
   * Returns an int that encodes the character's weights, so characters with equal weights get equal
   * values. Its high half determines {@link #hasTail}.
   */
  int of(int character) {
    int page = character / PAGE_SIZE;
    int entry =
        page < pages.length && pages[page] != null ? pages[page][character % PAGE_SIZE] : UNLISTED;
    if (entry == UNLISTED) {
      return implicitWeights(character);
    }
    int tail = entry >>> 16;
    // Some listed characters have the same weights as an unlisted character's implicit weights.
    return tail != NO_OFFSET && (entry & 0xFFFF) >= MIN_BASE && tails[tail] == 1
        ? entry << 16 | tails[tail + 1]
        : entry;
  }

  /** The character's first weight; 0 when it has none. */
  static int first(int weights) {
    return isImplicit(weights) ? weights >>> 16 : weights & 0xFFFF;
  }

  static boolean hasTail(int weights) {
    return weights >>> 16 != NO_OFFSET;
  }

  /** The number of weights that follow the first. */
  int extra(int weights) {
    return isImplicit(weights) ? 1 : tails[weights >>> 16];
  }

  /** The weight at {@code index} in the tail, counting from 1. */
  int extra(int weights, int index) {
    return isImplicit(weights) ? weights & 0xFFFF : tails[(weights >>> 16) + index];
  }

  /** Implicit weights are stored inline. The first is larger than any tail offset. */
  private static boolean isImplicit(int weights) {
    return weights >>> 16 >= MIN_BASE;
  }

  private int implicitWeights(int character) {
    int base = DEFAULT_BASE;
    for (BaseRange range : baseRanges) {
      if (character >= range.first && character <= range.last) {
        base = range.base;
        break;
      }
    }
    return base + (character >> 15) << 16 | character & 0x7FFF | 0x8000;
  }
}
