package io.rutile.coprocessor.collation;

import io.rutile.coprocessor.type.Utf8;
import java.util.Arrays;

/**
 * A PAD SPACE collation with one weight per character: {@code utf8mb4_general_ci} and the GBK and
 * GB18030 collations.
 */
final class CharacterCollation extends Collation {
  private static final int ASCII = 128;

  /** Maps a character to its weight. Weights are compared as unsigned integers. */
  @FunctionalInterface
  interface Weights {
    int of(int character);
  }

  /** How invalid UTF-8 is treated: as the end of the string, or as one question mark per byte. */
  enum MalformedPolicy {
    ENDS_TEXT,
    QUESTION_MARK
  }

  private final Weights weights;
  private final MalformedPolicy malformedPolicy;

  /** The minimum bytes per weight in a sort key. */
  private final int minWidth;

  private final int[] asciiWeights = new int[ASCII];

  CharacterCollation(
      Characters characters, Weights weights, MalformedPolicy malformedPolicy, int minWidth) {
    super(characters);
    this.weights = weights;
    this.malformedPolicy = malformedPolicy;
    this.minWidth = minWidth;
    Arrays.setAll(asciiWeights, weights::of);
  }

  @Override
  public int compare(
      byte[] left, int leftFrom, int leftTo, byte[] right, int rightFrom, int rightTo) {
    int leftEnd = unpaddedEnd(left, leftFrom, leftTo);
    int rightEnd = unpaddedEnd(right, rightFrom, rightTo);
    int leftPos = leftFrom;
    int rightPos = rightFrom;
    while (leftPos < leftEnd && rightPos < rightEnd) {
      int leftChar = left[leftPos];
      int rightChar = right[rightPos];
      if ((leftChar | rightChar) >= 0) {
        if (asciiWeights[leftChar] != asciiWeights[rightChar]) {
          return Integer.compareUnsigned(asciiWeights[leftChar], asciiWeights[rightChar]);
        }
        leftPos++;
        rightPos++;
        continue;
      }
      leftChar = Utf8.codePoint(left, leftPos, leftEnd);
      rightChar = Utf8.codePoint(right, rightPos, rightEnd);
      if ((leftChar | rightChar) < 0 && malformedPolicy == MalformedPolicy.ENDS_TEXT) {
        return 0;
      }
      int order = Integer.compareUnsigned(weight(leftChar), weight(rightChar));
      if (order != 0) {
        return order;
      }
      leftPos += width(leftChar);
      rightPos += width(rightChar);
    }
    return Integer.compare(leftEnd - leftPos, rightEnd - rightPos);
  }

  @Override
  public int hash(byte[] text, int from, int to) {
    int end = unpaddedEnd(text, from, to);
    int hash = 0;
    int pos = from;
    while (pos < end) {
      int character = text[pos];
      if (character < 0) {
        character = Utf8.codePoint(text, pos, end);
        if (character < 0 && malformedPolicy == MalformedPolicy.ENDS_TEXT) {
          break;
        }
      }
      hash = hash * 31 + weight(character);
      pos += width(character);
    }
    return hash;
  }

  @Override
  public byte[] sortKey(byte[] text, int from, int to) {
    int end = unpaddedEnd(text, from, to);
    byte[] key = new byte[(end - from) * 2];
    int length = 0;
    int pos = from;
    while (pos < end) {
      int character = Utf8.codePoint(text, pos, end);
      if (character < 0 && malformedPolicy == MalformedPolicy.ENDS_TEXT) {
        break;
      }
      int weight = character < 0 ? '?' : weight(character);
      pos += width(character);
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
      return asciiWeights['?'];
    }
    return character < ASCII ? asciiWeights[character] : weights.of(character);
  }

  private static int width(int character) {
    return character < 0 ? 1 : Utf8.width(character);
  }
}
