package io.rutile.coprocessor.type;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/**
 * Finds the shortest decimal that round-trips to a finite number, without trailing zeros. If a
 * number is halfway between two candidates, TiKV prints the one further from zero, except in JSON,
 * where it prints the even one.
 */
final class ShortestDecimal {
  private static final MathContext ONE_DIGIT = new MathContext(1);

  private ShortestDecimal() {}

  static BigDecimal of(double value) {
    return halfUp(halfEven(value), value);
  }

  static BigDecimal of(float value) {
    BigDecimal shortest = new BigDecimal(Float.toString(value)).stripTrailingZeros();
    boolean oneDigitSuffices =
        shortest.precision() == 2 && oneDigit(shortest).floatValue() == value;
    return halfUp(oneDigitSuffices ? oneDigit(shortest) : shortest, value);
  }

  static BigDecimal halfEven(double value) {
    BigDecimal shortest = new BigDecimal(Double.toString(value)).stripTrailingZeros();
    boolean oneDigitSuffices =
        shortest.precision() == 2 && oneDigit(shortest).doubleValue() == value;
    return oneDigitSuffices ? oneDigit(shortest) : shortest;
  }

  /** Java gives two digits even where one is enough, which happens near the smallest numbers. */
  private static BigDecimal oneDigit(BigDecimal shortest) {
    return shortest.round(ONE_DIGIT).stripTrailingZeros();
  }

  /**
   * Rounds a tie away from zero. A fraction with n bits has n decimal digits and ends in 5, so the
   * value is a tie if it has one more fractional bit than {@code shortest} has fractional digits.
   */
  private static BigDecimal halfUp(BigDecimal shortest, double value) {
    int digits = shortest.scale();
    boolean halfway = digits >= 0 && Math.scalb(Math.abs(value), digits + 1) % 2 == 1;
    return halfway ? new BigDecimal(value).setScale(digits, RoundingMode.HALF_UP) : shortest;
  }
}
