package io.rutile.coprocessor.type;

import static io.rutile.coprocessor.type.Decimal.MAX_DIGITS;
import static io.rutile.coprocessor.type.Decimal.MAX_WORDS;
import static io.rutile.coprocessor.type.Decimal.WORD_DIGITS;
import static io.rutile.coprocessor.type.Decimal.wordsOf;

import io.rutile.coprocessor.type.Decimal.Outcome;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Parses decimals, with an optional exponent, and formats them. */
final class DecimalText {
  /** Larger exponents overflow or underflow without being applied. */
  private static final long MAX_EXPONENT = Integer.MAX_VALUE / 2;

  /** Any larger shift puts every value out of range. */
  private static final int MAX_SHIFT = 2 * MAX_DIGITS;

  private DecimalText() {}

  static @Nullable Decimal parse(byte[] text, int from, int to) {
    int start = from;
    while (start < to && isSpace(text[start])) {
      start++;
    }
    boolean negative = start < to && text[start] == '-';
    if (negative || (start < to && text[start] == '+')) {
      start++;
    }
    int point = endOfDigits(text, start, to);
    int end = point < to && text[point] == '.' ? endOfDigits(text, point + 1, to) : point;
    int fraction = Math.max(0, end - point - 1);
    if (point - start + fraction == 0) {
      return null;
    }
    Decimal value = ofDigits(text, start, point, fraction, negative);
    if (end < to && (text[end] == 'e' || text[end] == 'E')) {
      return withExponent(value, negative, text, end + 1, to);
    }
    for (int i = end; i < to; i++) {
      if (!isSpace(text[i])) {
        return value.withOutcome(Outcome.TRUNCATED);
      }
    }
    return value;
  }

  private static boolean isSpace(byte c) {
    return c == ' ' || c == '\t' || c == '\n' || c == '\f' || c == '\r';
  }

  private static boolean isDigit(byte c) {
    return c >= '0' && c <= '9';
  }

  private static int endOfDigits(byte[] text, int from, int to) {
    int end = from;
    while (end < to && isDigit(text[end])) {
      end++;
    }
    return end;
  }

  private static Decimal ofDigits(
      byte[] text, int start, int point, int fractionLength, boolean negative) {
    int integer = point - start;
    int fraction = fractionLength;
    if (integer + fraction <= 2 * WORD_DIGITS) {
      long value = 0;
      for (int i = start; i < point; i++) {
        value = value * 10 + (text[i] - '0');
      }
      for (int i = point + 1; i <= point + fraction; i++) {
        value = value * 10 + (text[i] - '0');
      }
      return Decimal.ofShort(negative ? -value : value, integer, fraction, fraction);
    }
    Outcome outcome = Outcome.EXACT;
    if (integer > MAX_DIGITS) {
      outcome = Outcome.OVERFLOWED;
      integer = MAX_DIGITS;
      fraction = 0;
    } else if (fraction > (MAX_WORDS - wordsOf(integer)) * WORD_DIGITS) {
      outcome = Outcome.TRUNCATED;
      fraction = (MAX_WORDS - wordsOf(integer)) * WORD_DIGITS;
    }
    int integerWords = wordsOf(integer);
    int[] words = new int[integerWords + wordsOf(fraction)];
    for (int i = 0; i < integer; i++) {
      int word = integerWords - 1 - (integer - 1 - i) / WORD_DIGITS;
      words[word] = words[word] * 10 + (text[point - integer + i] - '0');
    }
    for (int i = 0; i < wordsOf(fraction) * WORD_DIGITS; i++) {
      int word = integerWords + i / WORD_DIGITS;
      words[word] = words[word] * 10 + (i < fraction ? text[point + 1 + i] - '0' : 0);
    }
    return Decimal.ofWords(negative, words, integer, fraction, fraction, outcome);
  }

  /** Returns null if the exponent does not fit in a {@code long}. */
  private static @Nullable Decimal withExponent(
      Decimal value, boolean negative, byte[] text, int from, int to) {
    int start = from;
    while (start < to && (text[start] == ' ' || text[start] == '\t')) {
      start++;
    }
    boolean signed = start < to && (text[start] == '-' || text[start] == '+');
    int first = signed ? start + 1 : start;
    int end = endOfDigits(text, first, to);
    long exponent = 0;
    if (end > first) {
      try {
        exponent = Long.parseLong(new String(text, start, end - start, StandardCharsets.US_ASCII));
      } catch (NumberFormatException e) {
        return null;
      }
    }
    if (exponent > MAX_EXPONENT || value.outcome() == Outcome.OVERFLOWED) {
      return overflow(negative);
    }
    if (exponent < -MAX_EXPONENT - 1) {
      return Decimal.ZERO.withOutcome(Outcome.TRUNCATED);
    }
    Decimal shifted = exponent == 0 ? value : shift(value, exponent);
    return switch (shifted.outcome()) {
      case OVERFLOWED -> overflow(negative);
      case TRUNCATED -> shifted;
      case EXACT -> shifted.withOutcome(value.outcome());
    };
  }

  private static Decimal overflow(boolean negative) {
    return Decimal.limit(negative, MAX_DIGITS, 0).withOutcome(Outcome.OVERFLOWED);
  }

  /** The value times ten to this power, with no more digits than it needs. */
  private static Decimal shift(Decimal value, long power) {
    if (value.isZero()) {
      return Decimal.ZERO;
    }
    if (power > MAX_SHIFT) {
      return value.withOutcome(Outcome.OVERFLOWED);
    }
    if (power < -MAX_SHIFT) {
      return Decimal.ZERO.withOutcome(Outcome.TRUNCATED);
    }
    BigDecimal shifted =
        value.toBigDecimal().abs().scaleByPowerOfTen((int) power).stripTrailingZeros();
    int integer = Math.max(0, shifted.precision() - shifted.scale());
    int fraction = Math.max(0, shifted.scale());
    Outcome outcome = Outcome.EXACT;
    int excessWords = wordsOf(integer) + wordsOf(fraction) - MAX_WORDS;
    if (excessWords > 0) {
      if (wordsOf(fraction) < excessWords) {
        return value.withOutcome(Outcome.OVERFLOWED);
      }
      fraction = (wordsOf(fraction) - excessWords) * WORD_DIGITS;
      outcome = Outcome.TRUNCATED;
      if (shifted.scale() - shifted.precision() >= fraction) {
        return Decimal.ZERO.withOutcome(outcome);
      }
      shifted = shifted.setScale(fraction, RoundingMode.HALF_UP);
      integer = Math.max(0, shifted.precision() - shifted.scale());
      if (integer > MAX_DIGITS) {
        return value.withOutcome(Outcome.OVERFLOWED);
      }
    }
    return DecimalWords.ofBig(
        value.isNegative(),
        shifted.setScale(fraction).unscaledValue(),
        fraction,
        integer,
        fraction,
        outcome);
  }

  /** Formats all stored digits, with at least one before the point. */
  static String format(Decimal value) {
    int fraction = value.fractionDigits();
    if (value.isShort()) {
      long magnitude = Math.abs(value.shortValue());
      byte[] text = new byte[Math.max(Decimal.digitsOf(magnitude), fraction + 1) + 2];
      int pos = text.length;
      for (int i = 0; i <= fraction || magnitude > 0; i++) {
        if (i == fraction && i > 0) {
          text[--pos] = '.';
        }
        text[--pos] = (byte) ('0' + magnitude % 10);
        magnitude /= 10;
      }
      if (value.isNegative()) {
        text[--pos] = '-';
      }
      return new String(text, pos, text.length - pos, StandardCharsets.ISO_8859_1);
    }
    return value.toBigDecimal().setScale(fraction, RoundingMode.DOWN).toPlainString();
  }
}
