package io.rutile.coprocessor.collation;

import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.type.Utf8;
import java.util.Arrays;

/**
 * Collations based on the Unicode Collation Algorithm. They use primary weights only, so they
 * ignore case and accents. Strings are compared by their sequences of weights. A character may have
 * no weight or several, so {@code ß} equals {@code ss}.
 */
final class UnicodeCollation extends Collation {
  private static final int ASCII = 128;
  private static final int END = -1;
  private static final int INVALID = -2;

  /** The weight of every supplementary character in {@code utf8mb4_unicode_ci}. */
  private static final int SUPPLEMENTARY_WEIGHT = 0xFFFD;

  /**
   * In LIKE with {@code utf8mb4_unicode_ci}, a character with more weights than this after its
   * first matches only itself.
   */
  private static final int MAX_TAIL_LENGTH_IN_LIKE = 3;

  private final UnicodeWeights weights;
  private final boolean bmpOnly;

  /** The weight of each ASCII character; 0 when it has none. */
  private final char[] asciiWeights = new char[ASCII];

  private UnicodeCollation(UnicodeWeights weights, boolean bmpOnly) {
    super(Characters.WEIGHTED);
    this.weights = weights;
    this.bmpOnly = bmpOnly;
    for (int character = 0; character < ASCII; character++) {
      asciiWeights[character] = (char) weights.of(character);
    }
  }

  /** {@code utf8mb4_unicode_ci}: UCA 4.0.0, PAD SPACE. */
  static Collation version4() {
    return Version4.COLLATION;
  }

  /** {@code utf8mb4_0900_ai_ci}: UCA 9.0.0, NO PAD. */
  static Collation version9() {
    return Version9.COLLATION;
  }

  private static final class Version4 {
    static final Collation COLLATION = new UnicodeCollation(UnicodeWeights.version4(), true);
  }

  private static final class Version9 {
    static final Collation COLLATION = new UnicodeCollation(UnicodeWeights.version9(), false);
  }

  @Override
  public int compare(
      byte[] left, int leftFrom, int leftTo, byte[] right, int rightFrom, int rightTo) {
    int leftEnd = end(left, leftFrom, leftTo);
    int rightEnd = end(right, rightFrom, rightTo);
    int leftPos = leftFrom;
    int rightPos = rightFrom;
    while (leftPos < leftEnd && rightPos < rightEnd) {
      int leftValue = left[leftPos];
      int rightValue = right[rightPos];
      if ((leftValue | rightValue) < 0
          || asciiWeights[leftValue] == 0
          || asciiWeights[rightValue] == 0) {
        break;
      }
      if (asciiWeights[leftValue] != asciiWeights[rightValue]) {
        return asciiWeights[leftValue] - asciiWeights[rightValue];
      }
      leftPos++;
      rightPos++;
    }
    if (leftPos == leftEnd && rightPos == rightEnd) {
      return 0;
    }
    return compare(new Cursor(left, leftPos, leftEnd), new Cursor(right, rightPos, rightEnd));
  }

  /** Returns 0 if either string has invalid UTF-8 before the first difference. */
  private static int compare(Cursor left, Cursor right) {
    while (true) {
      int leftValue = left.next();
      if (leftValue == INVALID) {
        return 0;
      }
      int rightValue = right.next();
      if (rightValue == INVALID) {
        return 0;
      }
      if (leftValue != rightValue || leftValue == END) {
        return Integer.compare(leftValue, rightValue);
      }
    }
  }

  @Override
  public int hash(byte[] text, int from, int to) {
    int hash = 0;
    Cursor cursor = new Cursor(text, from, end(text, from, to));
    for (int weight = cursor.next(); weight >= 0; weight = cursor.next()) {
      hash = hash * 31 + weight;
    }
    return hash;
  }

  @Override
  public byte[] sortKey(byte[] text, int from, int to) {
    byte[] key = new byte[(to - from) * 2];
    int length = 0;
    Cursor cursor = new Cursor(text, from, end(text, from, to));
    for (int weight = cursor.next(); weight >= 0; weight = cursor.next()) {
      if (length == key.length) {
        QueryMemory.reserveScratch(
            4L * length); // The reservation covers the larger array and its final copy.
        key = Arrays.copyOf(key, Math.addExact(length * 2, 16));
      }
      key[length++] = (byte) (weight >> 8);
      key[length++] = (byte) weight;
    }
    return Arrays.copyOf(key, length);
  }

  @Override
  public int fold(int character) {
    if (character < ASCII) {
      return asciiWeights[character];
    }
    // A character that matches only itself folds to its complement, which is negative.
    if (bmpOnly && character > 0xFFFF) {
      return ~character;
    }
    int packed = weights.of(character);
    return bmpOnly
            && UnicodeWeights.hasTail(packed)
            && weights.extra(packed) > MAX_TAIL_LENGTH_IN_LIKE
        ? ~character
        : packed;
  }

  private int end(byte[] text, int from, int to) {
    return bmpOnly ? unpaddedEnd(text, from, to) : to;
  }

  /** Iterates over the weights of a string. */
  private final class Cursor {
    private final byte[] text;
    private final int end;
    private int pos;
    private int current;
    private int tailLength;
    private int tailIndex;

    Cursor(byte[] text, int pos, int end) {
      this.text = text;
      this.pos = pos;
      this.end = end;
    }

    int next() {
      if (tailIndex < tailLength) {
        return weights.extra(current, ++tailIndex);
      }
      while (pos < end) {
        int character = Utf8.codePoint(text, pos, end);
        if (character == Utf8.INVALID) {
          return INVALID;
        }
        pos += Utf8.width(character);
        if (bmpOnly && character > 0xFFFF) {
          tailLength = 0;
          tailIndex = 0;
          return SUPPLEMENTARY_WEIGHT;
        }
        current = weights.of(character);
        tailLength = UnicodeWeights.hasTail(current) ? weights.extra(current) : 0;
        tailIndex = 0;
        if (current != 0) {
          return UnicodeWeights.first(current);
        }
      }
      return END;
    }
  }
}
