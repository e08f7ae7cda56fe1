package io.rutile.coprocessor.type;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A MySQL decimal: up to 81 digits in nine words of nine digits each. A column has at most 30
 * fractional digits. Immutable.
 *
 * <p>MySQL stores the integer part and the fraction in separate words, and the nine words limit
 * what a result can hold. So besides its value, a decimal has three digit counts that affect later
 * results:
 *
 * <ul>
 *   <li>integer digits, which may include leading zeros: sums and products reserve whole words;
 *   <li>fraction digits, the number stored;
 *   <li>result fraction, the number displayed: 1/3 stores 0.333333333 and displays 0.3333.
 * </ul>
 *
 * Equality, order and hash depend only on the value.
 *
 * <p>Nearly all values have at most 18 digits. Such a value is called short, and is stored in one
 * {@code long}, with fast paths for addition, subtraction, multiplication and rounding. Longer
 * values are stored as words and use {@link DecimalWords}, with which the fast paths must agree.
 *
 * <p>A result also records whether it was truncated or overflowed; see {@link Outcome}. Callers
 * check the outcome immediately, and the request's flags decide between a warning and an error.
 */
public final class Decimal implements Comparable<Decimal> {
  /** The maximum number of nine-digit words. */
  static final int MAX_WORDS = 9;

  static final int WORD_DIGITS = 9;
  static final int WORD_BASE = 1_000_000_000;

  /** The maximum fractional digits of a column or a rounded value. */
  public static final int MAX_FRACTION = 30;

  public static final int MAX_DIGITS = MAX_WORDS * WORD_DIGITS;

  static final int SHORT_DIGITS = 18;
  private static final long SHORT_LIMIT = 1_000_000_000_000_000_000L;
  private static final long[] POWERS = new long[SHORT_DIGITS + 1];

  static {
    POWERS[0] = 1;
    for (int i = 1; i <= SHORT_DIGITS; i++) {
      POWERS[i] = POWERS[i - 1] * 10;
    }
  }

  public static final Decimal ZERO = new Decimal(0, null, 1, 0, 0, Outcome.EXACT);

  /** Whether the operation that produced a decimal lost digits. Not part of the value. */
  public enum Outcome {
    EXACT,
    /** Fractional digits did not fit, or the parsed text had trailing characters. */
    TRUNCATED,
    /** Integer digits did not fit. */
    OVERFLOWED
  }

  /** A rounding mode. */
  public enum Rounding {
    /** To the nearest, with ties away from zero. */
    HALF_UP,
    /** Towards zero. */
    DOWN,
    /** Away from zero; only for rounding to an integer. */
    UP
  }

  /** The unscaled value, or only its sign if {@link #words} is set. */
  private final long unscaled;

  private final int @Nullable [] words;
  private final byte integerDigits;
  private final byte fractionDigits;
  private final byte resultFraction;
  private final Outcome outcome;

  private Decimal(
      long unscaled,
      int @Nullable [] words,
      int integerDigits,
      int fractionDigits,
      int resultFraction,
      Outcome outcome) {
    this.unscaled = unscaled;
    this.words = words;
    this.integerDigits = (byte) integerDigits;
    this.fractionDigits = (byte) fractionDigits;
    this.resultFraction = (byte) resultFraction;
    this.outcome = outcome;
  }

  public static Decimal of(long value) {
    return value > -SHORT_LIMIT && value < SHORT_LIMIT
        ? ofShort(value, value > -WORD_BASE && value < WORD_BASE ? 9 : 18, 0, 0)
        : DecimalWords.ofMagnitude(value < 0, value < 0 ? -value : value);
  }

  public static Decimal ofUnsigned(long value) {
    return value >= 0 ? of(value) : DecimalWords.ofMagnitude(false, value);
  }

  /**
   * The shortest decimal that represents this double. It may not fit: see {@link #outcome}. Null
   * for NaN and infinity.
   */
  public static @Nullable Decimal of(double value) {
    return Double.isFinite(value) ? parse(ShortestDecimal.of(value).toPlainString()) : null;
  }

  /** Creates a short value, which has at most 18 digits, and at most 18 fractional digits. */
  static Decimal ofShort(long unscaled, int integerDigits, int fractionDigits, int resultFraction) {
    return new Decimal(
        unscaled, null, integerDigits, fractionDigits, resultFraction, Outcome.EXACT);
  }

  /**
   * Creates a decimal from its integer words followed by its fraction words. A value that is not
   * short may keep the array. Any further words in the array are ignored.
   */
  static Decimal ofWords(
      boolean negative,
      int[] words,
      int integerDigits,
      int fractionDigits,
      int resultFraction,
      Outcome outcome) {
    long value = DecimalWords.toShort(words, integerDigits, fractionDigits);
    if (value >= 0) {
      return new Decimal(
          negative ? -value : value, null, integerDigits, fractionDigits, resultFraction, outcome);
    }
    int sign = !DecimalWords.hasDigits(words, 0, words.length) ? 0 : negative ? -1 : 1;
    int size = wordsOf(integerDigits) + wordsOf(fractionDigits);
    int[] exact = words.length == size ? words : Arrays.copyOf(words, size);
    return new Decimal(sign, exact, integerDigits, fractionDigits, resultFraction, outcome);
  }

  /** The number of words needed for this many digits. */
  static int wordsOf(int digits) {
    return (digits + WORD_DIGITS - 1) / WORD_DIGITS;
  }

  /** The maximum or minimum value of a {@code decimal(precision, fraction)} column. */
  public static Decimal limit(boolean negative, int precision, int fraction) {
    BigInteger nines = BigInteger.TEN.pow(precision).subtract(BigInteger.ONE);
    return DecimalWords.ofBig(
        negative, nines, fraction, precision - fraction, fraction, Outcome.EXACT);
  }

  /**
   * Parses a decimal, ignoring surrounding whitespace.
   *
   * @throws NumberFormatException if the text does not start with a number
   */
  public static Decimal parse(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    Decimal value = parse(bytes, 0, bytes.length);
    if (value == null) {
      throw new NumberFormatException("\"" + text + "\" is not a valid decimal");
    }
    return value;
  }

  /**
   * Parses the text's numeric prefix, or returns null if there is none. {@link #outcome} reports
   * trailing characters, lost digits and overflow.
   */
  public static @Nullable Decimal parse(byte[] text, int from, int to) {
    return DecimalText.parse(text, from, to);
  }

  Decimal withOutcome(Outcome other) {
    return outcome == other
        ? this
        : new Decimal(unscaled, words, integerDigits, fractionDigits, resultFraction, other);
  }

  /** Returns this value with another number of displayed fractional digits. */
  public Decimal withResultFraction(int digits) {
    return resultFraction == digits
        ? this
        : new Decimal(unscaled, words, integerDigits, fractionDigits, digits, outcome);
  }

  public Outcome outcome() {
    return outcome;
  }

  /** The number of reserved integer digits, which may exceed the significant ones. */
  public int integerDigits() {
    return integerDigits;
  }

  /** The number of stored fractional digits. */
  public int fractionDigits() {
    return fractionDigits;
  }

  /** The number of displayed fractional digits. */
  public int resultFraction() {
    return resultFraction;
  }

  /** The digits that a column needs for this value, without leading zeros; at least 1. */
  public int precision() {
    int integer;
    if (words == null) {
      integer = Math.max(0, digitsOf(Math.abs(unscaled)) - fractionDigits);
    } else {
      integer = Math.max(0, DecimalWords.significantDigits(words, wordsOf(integerDigits)));
    }
    return Math.max(1, integer + fractionDigits);
  }

  /** Returns 10^{@code exponent}. The exponent must be at most 18. */
  static long powerOfTen(int exponent) {
    return POWERS[exponent];
  }

  /**
   * Drops the last digits. Division by a non-constant takes dozens of CPU cycles, so the common
   * divisors are spelled out.
   */
  private static long dropDigits(long value, int digits) {
    return switch (digits) {
      case 0 -> value;
      case 1 -> value / 10;
      case 2 -> value / 100;
      case 3 -> value / 1_000;
      case 4 -> value / 10_000;
      case 6 -> value / 1_000_000;
      default -> value / POWERS[digits];
    };
  }

  /** The number of decimal digits in a short magnitude; 0 for zero. */
  static int digitsOf(long magnitude) {
    // A bit is about 1233 / 4096 of a digit; the guess is at most one too low.
    int guess = (Long.SIZE - Long.numberOfLeadingZeros(magnitude)) * 1233 >>> 12;
    return magnitude >= POWERS[guess] ? guess + 1 : guess;
  }

  public boolean isZero() {
    return unscaled == 0;
  }

  public boolean isNegative() {
    return unscaled < 0;
  }

  public int signum() {
    return Long.signum(unscaled);
  }

  /** Whether the value is stored in one {@code long}, which {@link #shortValue()} returns. */
  boolean isShort() {
    return words == null;
  }

  long shortValue() {
    return unscaled;
  }

  /** The magnitude's words: those of the integer digits, then those of the fraction digits. */
  int[] words() {
    if (words != null) {
      return words;
    }
    int integerWords = wordsOf(integerDigits);
    int fractionWords = wordsOf(fractionDigits);
    int[] result = new int[integerWords + fractionWords];
    long magnitude = Math.abs(unscaled);
    long integerPart = dropDigits(magnitude, fractionDigits);
    fill(result, 0, integerWords, integerPart);
    long fraction = magnitude - integerPart * POWERS[fractionDigits];
    long unit = POWERS[fractionWords * WORD_DIGITS - fractionDigits];
    fill(result, integerWords, result.length, fraction * unit);
    return result;
  }

  private static void fill(int[] words, int from, int to, long value) {
    long remainder = value;
    for (int i = to - 1; i >= from && remainder > 0; i--) {
      words[i] = (int) (remainder % WORD_BASE);
      remainder /= WORD_BASE;
    }
  }

  public Decimal plus(Decimal other) {
    return sum(other, other.unscaled, isNegative() == other.isNegative());
  }

  public Decimal minus(Decimal other) {
    return sum(other, -other.unscaled, isNegative() != other.isNegative());
  }

  private Decimal sum(Decimal other, long signedOther, boolean sameSign) {
    if (words == null && other.words == null) {
      Decimal result = shortSum(other, signedOther, sameSign);
      if (result != null) {
        return result;
      }
    }
    int displayDigits = Math.max(resultFraction, other.resultFraction);
    return (sameSign ? DecimalWords.add(this, other) : DecimalWords.subtract(this, other))
        .withResultFraction(displayDigits);
  }

  /** Returns null if the result or an intermediate value is not short. */
  private @Nullable Decimal shortSum(Decimal other, long signedOther, boolean sameSign) {
    int fraction = Math.max(fractionDigits, other.fractionDigits);
    int displayDigits = Math.max(resultFraction, other.resultFraction);
    long left = unscaled;
    long right = signedOther;
    if (fractionDigits != other.fractionDigits) {
      if (!fits(left, fraction - fractionDigits) || !fits(right, fraction - other.fractionDigits)) {
        return null;
      }
      left *= POWERS[fraction - fractionDigits];
      right *= POWERS[fraction - other.fractionDigits];
    }
    long sum = left + right;
    long magnitude = Math.abs(sum);
    if (sameSign) {
      int integerWords = wordsOf(Math.max(integerDigits, other.integerDigits));
      if (magnitude >= carryFreeLimit(integerWords, fraction)
          || integerWords + wordsOf(fraction) > MAX_WORDS) {
        return null;
      }
      return ofShort(sum, integerWords * WORD_DIGITS, fraction, displayDigits);
    }
    if (sum == 0) {
      return ofShort(0, 1, 0, displayDigits);
    }
    long larger = Math.max(Math.abs(left), Math.abs(right));
    return ofShort(sum, integerWords(larger, fraction) * WORD_DIGITS, fraction, displayDigits);
  }

  /** Whether the value times ten to this power is still short. */
  private static boolean fits(long value, int power) {
    return Math.abs(value) < POWERS[SHORT_DIGITS - power];
  }

  /** The number of integer words that a short magnitude needs. */
  private static int integerWords(long magnitude, int fraction) {
    if (magnitude < POWERS[fraction]) {
      return 0;
    }
    return fraction >= WORD_DIGITS || magnitude < POWERS[fraction + WORD_DIGITS] ? 1 : 2;
  }

  /**
   * MySQL reserves an extra word when the operands' first words add up to 999,999,999 or more. Sums
   * below this bound need none.
   */
  private static long carryFreeLimit(int integerWords, int fraction) {
    int exponent = (integerWords - 1) * WORD_DIGITS + fraction;
    if (exponent < 0) {
      return POWERS[fraction];
    }
    return exponent > WORD_DIGITS ? SHORT_LIMIT : (WORD_BASE - 1) * POWERS[exponent];
  }

  public Decimal times(Decimal other) {
    if (words == null && other.words == null) {
      int fraction = fractionDigits + other.fractionDigits;
      int reserved = wordsOf(integerDigits + other.integerDigits);
      int fractionWords = wordsOf(fractionDigits) + wordsOf(other.fractionDigits);
      long product = unscaled * other.unscaled;
      long high = Math.multiplyHigh(unscaled, other.unscaled);
      if (fraction <= SHORT_DIGITS
          && reserved + fractionWords <= MAX_WORDS
          && high == product >> 63
          && Math.abs(product) < SHORT_LIMIT) {
        if (product == 0 && (isNegative() || other.isNegative())) {
          return ZERO;
        }
        int needed = Math.max(1, integerWords(Math.abs(product), fraction));
        int integer = Math.min(reserved, needed) * WORD_DIGITS;
        int displayDigits = Math.min(resultFraction + other.resultFraction, MAX_FRACTION);
        return ofShort(product, integer, fraction, displayDigits);
      }
    }
    return DecimalWords.multiply(this, other);
  }

  /**
   * Returns the quotient, or null for a division by zero.
   *
   * @param increment how many more fractional digits the quotient displays than the dividend
   */
  public @Nullable Decimal dividedBy(Decimal other, int increment) {
    return other.isZero() ? null : DecimalWords.divide(this, other, increment);
  }

  /** Returns the remainder, with the sign of this value, or null for a division by zero. */
  public @Nullable Decimal remainder(Decimal other) {
    return other.isZero() ? null : DecimalWords.remainder(this, other);
  }

  public Decimal negate() {
    return new Decimal(
        -unscaled, words, integerDigits, fractionDigits, resultFraction, Outcome.EXACT);
  }

  public Decimal abs() {
    return isNegative() ? negate() : withOutcome(Outcome.EXACT);
  }

  public Decimal ceiling() {
    return round(0, isNegative() ? Rounding.DOWN : Rounding.UP);
  }

  public Decimal floor() {
    return round(0, isNegative() ? Rounding.UP : Rounding.DOWN);
  }

  /** Rounds to this many fractional digits. A negative count rounds the integer part. */
  public Decimal round(int digits, Rounding rounding) {
    int integerWords = wordsOf(integerDigits);
    if (words != null
        || digits < 0
        || digits > SHORT_DIGITS
        || integerWords == 0
        || integerWords + wordsOf(digits) > MAX_WORDS
        || (rounding == Rounding.UP && digits > 0)) {
      return DecimalWords.round(this, digits, rounding);
    }
    int reserved = integerWords * WORD_DIGITS;
    if (digits >= fractionDigits) {
      return fits(unscaled, digits - fractionDigits)
          ? ofShort(unscaled * POWERS[digits - fractionDigits], reserved, digits, digits)
          : DecimalWords.round(this, digits, rounding);
    }
    long unit = POWERS[fractionDigits - digits];
    long magnitude = dropDigits(Math.abs(unscaled), fractionDigits - digits);
    long remainder = Math.abs(unscaled) - magnitude * unit;
    boolean up =
        switch (rounding) {
          case HALF_UP -> remainder >= unit / 2;
          case DOWN -> false;
          case UP -> remainder != 0;
        };
    if (up) {
      magnitude++;
    }
    if (magnitude == 0) {
      return ofShort(0, 1, digits, digits);
    }
    int limit = reserved + digits;
    int carried = up && limit <= SHORT_DIGITS && magnitude == POWERS[limit] ? 1 : 0;
    return ofShort(isNegative() ? -magnitude : magnitude, reserved + carried, digits, digits);
  }

  public boolean hasFraction() {
    if (words == null) {
      return unscaled % POWERS[fractionDigits] != 0;
    }
    for (int i = wordsOf(integerDigits); i < words.length; i++) {
      if (words[i] != 0) {
        return true;
      }
    }
    return false;
  }

  /** Whether the integer part fits in a {@code long}. */
  public boolean fitsLong() {
    return words == null || integerPart().bitLength() < Long.SIZE;
  }

  /** The integer part, clamped to the range of a {@code long}. */
  public long toLong() {
    if (words == null) {
      return dropDigits(unscaled, fractionDigits);
    }
    if (!fitsLong()) {
      return isNegative() ? Long.MIN_VALUE : Long.MAX_VALUE;
    }
    return integerPart().longValue();
  }

  /** Whether the integer part fits in an unsigned {@code long}. False for any negative value. */
  public boolean fitsUnsignedLong() {
    return !isNegative() && (words == null || integerPart().bitLength() <= Long.SIZE);
  }

  /** The integer part, clamped to the range of an unsigned {@code long}. */
  public long toUnsignedLong() {
    if (isNegative()) {
      return 0;
    }
    if (words == null) {
      return toLong();
    }
    return fitsUnsignedLong() ? integerPart().longValue() : -1;
  }

  private BigInteger integerPart() {
    return toBigDecimal().toBigInteger();
  }

  /** The nearest double. */
  public double toDouble() {
    // Both operands are exact doubles, so the quotient is correctly rounded.
    if (words == null && Math.abs(unscaled) < 1L << 53) {
      return (double) unscaled / POWERS[fractionDigits];
    }
    return Double.parseDouble(toPlainString());
  }

  /** Converts all stored digits. */
  public BigDecimal toBigDecimal() {
    if (words == null) {
      return BigDecimal.valueOf(unscaled, fractionDigits);
    }
    BigInteger magnitude = DecimalWords.toBig(words);
    return new BigDecimal(
        isNegative() ? magnitude.negate() : magnitude, wordsOf(fractionDigits) * WORD_DIGITS);
  }

  /** Formats the displayed digits. */
  @Override
  public String toString() {
    return resultFraction == fractionDigits
        ? toPlainString()
        : round(resultFraction, Rounding.HALF_UP).toPlainString();
  }

  /** Formats all stored digits. */
  public String toPlainString() {
    return DecimalText.format(this);
  }

  @Override
  public int compareTo(Decimal other) {
    if (words == null && other.words == null && fractionDigits == other.fractionDigits) {
      return Long.compare(unscaled, other.unscaled);
    }
    int sign = signum();
    if (sign != other.signum()) {
      return Integer.compare(sign, other.signum());
    }
    if (words == null && other.words == null) {
      // Compare the integer parts first, so that no product overflows.
      long integerPart = dropDigits(unscaled, fractionDigits);
      long otherIntegerPart = dropDigits(other.unscaled, other.fractionDigits);
      return integerPart != otherIntegerPart
          ? Long.compare(integerPart, otherIntegerPart)
          : Long.compare(
              (unscaled - integerPart * POWERS[fractionDigits])
                  * POWERS[SHORT_DIGITS - fractionDigits],
              (other.unscaled - otherIntegerPart * POWERS[other.fractionDigits])
                  * POWERS[SHORT_DIGITS - other.fractionDigits]);
    }
    return sign * DecimalWords.compareMagnitudes(this, other);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Decimal decimal && compareTo(decimal) == 0;
  }

  @Override
  public int hashCode() {
    if (words != null) {
      BigDecimal value = toBigDecimal().stripTrailingZeros();
      BigDecimal plain = value.scale() < 0 ? value.setScale(0) : value;
      return plain.scale() > SHORT_DIGITS || plain.precision() > SHORT_DIGITS
          ? plain.hashCode()
          : hash(plain.unscaledValue().longValue(), plain.scale());
    }
    if (unscaled == 0) {
      return hash(0, 0);
    }
    long value = unscaled;
    int scale = fractionDigits;
    while (scale > 0 && (value & 1) == 0 && value % 10 == 0) {
      value /= 10;
      scale--;
    }
    return hash(value, scale);
  }

  private static int hash(long value, int scale) {
    return Long.hashCode(value * 0x9E3779B97F4A7C15L) * 31 + scale;
  }
}
