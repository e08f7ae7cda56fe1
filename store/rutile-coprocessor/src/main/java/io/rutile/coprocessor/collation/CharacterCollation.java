package io.rutile.coprocessor.collation;

import io.rutile.coprocessor.type.Utf8;
import java.util.Arrays;

/**
 * A PAD SPACE collation with one weight per character: {@code utf8mb4_general_ci} and the GBK and
 * GB18030 collations.
 */
final class CharacterCollation extends Collation {
  private static final int ASCII = 128;

  /** The weight of a character, in unsigned order. */
  @FunctionalInterface
  interface Weights {
    int of(int character);
  }

  /** How invalid UTF-8 is treated: as the end of the string, or as one question mark per byte. */
  enum Malformed {
    ENDS_TEXT,
    QUESTION_MARK
  }

  private final Weights weights;
  private final Malformed malformed;

  /** The minimum bytes per weight in a sort key. */
  private final int minWidth;

  private final int[] ascii = new int[ASCII];

  CharacterCollation(Characters characters, Weights weights, Malformed malformed, int minWidth) {
    super(characters);
    this.weights = weights;
    this.malformed = malformed;
    this.minWidth = minWidth;
    Arrays.setAll(ascii, weights::of);
  }

  @Override
  public int compare(
      byte[] left, int leftFrom, int leftTo, byte[] right, int rightFrom, int rightTo) {
    int leftEnd = withoutPadding(left, leftFrom, leftTo);
    int rightEnd = withoutPadding(right, rightFrom, rightTo);
    int leftAt = leftFrom;
    int rightAt = rightFrom;
    while (leftAt < leftEnd && rightAt < rightEnd) {
      int one = left[leftAt];
      int other = right[rightAt];
      if ((one | other) >= 0) {
        if (ascii[one] != ascii[other]) {
          return Integer.compareUnsigned(ascii[one], ascii[other]);
        }
        leftAt++;
        rightAt++;
        continue;
      }
      one = Utf8.codePoint(left, leftAt, leftEnd);
      other = Utf8.codePoint(right, rightAt, rightEnd);
      if ((one | other) < 0 && malformed == Malformed.ENDS_TEXT) {
        return 0;
      }
      int order = Integer.compareUnsigned(weight(one), weight(other));
      if (order != 0) {
        return order;
      }
      leftAt += width(one);
      rightAt += width(other);
    }
    return Integer.compare(leftEnd - leftAt, rightEnd - rightAt);
  }

  @Override
  public int hash(byte[] text, int from, int to) {
    int end = withoutPadding(text, from, to);
    int hash = 0;
    int at = from;
    while (at < end) {
      int character = text[at];
      if (character < 0) {
        character = Utf8.codePoint(text, at, end);
        if (character < 0 && malformed == Malformed.ENDS_TEXT) {
          break;
        }
      }
      hash = hash * 31 + weight(character);
      at += width(character);
    }
    return hash;
  }

  @Override
  public byte[] sortKey(byte[] text, int from, int to) {
    int end = withoutPadding(text, from, to);
    byte[] key = new byte[(end - from) * 2];
    int length = 0;
    int at = from;
    while (at < end) {
      int character = Utf8.codePoint(text, at, end);
      if (character < 0 && malformed == Malformed.ENDS_TEXT) {
        break;
      }
      int weight = character < 0 ? '?' : weight(character);
      at += width(character);
      int bits = Math.max(minWidth * 8, weight >>> 16 != 0 ? 32 : weight > 0xFF ? 16 : 8);
      while (bits > 0) {
        bits -= 8;
        key[length++] = (byte) (weight >>> bits);
      }
    }
    return Arrays.copyOf(key, length);
  }

  @Override
  public int fold(int character) {
    return weight(character);
  }

  private int weight(int character) {
    if (character < 0) {
      return ascii['?'];
    }
    return character < ASCII ? ascii[character] : weights.of(character);
  }

  private static int width(int character) {
    return character < 0 ? 1 : Utf8.width(character);
  }
}
