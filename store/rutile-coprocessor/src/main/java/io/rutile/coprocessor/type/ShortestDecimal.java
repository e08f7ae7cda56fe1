package io.rutile.coprocessor.type;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/**
 * The shortest decimals that read back as the same finite number, without zeros at their end. A
 * number may lie halfway between two of them: TiKV then prints the one further from zero, but in
 * JSON the even one.
 */
final class ShortestDecimal {
  private static final MathContext ONE_DIGIT = new MathContext(1);

  private ShortestDecimal() {}

  static BigDecimal of(double value) {
    return halfUp(halfEven(value), value);
  }

  static BigDecimal of(float value) {
    BigDecimal shortest = new BigDecimal(Float.toString(value)).stripTrailingZeros();
    boolean oneWillDo = shortest.precision() == 2 && oneDigit(shortest).floatValue() == value;
    return halfUp(oneWillDo ? oneDigit(shortest) : shortest, value);
  }

  static BigDecimal halfEven(double value) {
    BigDecimal shortest = new BigDecimal(Double.toString(value)).stripTrailingZeros();
    boolean oneWillDo = shortest.precision() == 2 && oneDigit(shortest).doubleValue() == value;
    return oneWillDo ? oneDigit(shortest) : shortest;
  }

  /** Java gives two digits even where one is enough, which happens near the smallest numbers. */
  private static BigDecimal oneDigit(BigDecimal shortest) {
    return shortest.round(ONE_DIGIT).stripTrailingZeros();
  }

  /** A fraction of n bits has n digits and ends with 5, so one bit more than digits is a half. */
  private static BigDecimal halfUp(BigDecimal shortest, double value) {
    int digits = shortest.scale();
    boolean halfway = digits >= 0 && Math.scalb(Math.abs(value), digits + 1) % 2 == 1;
    return halfway ? new BigDecimal(value).setScale(digits, RoundingMode.HALF_UP) : shortest;
  }
}
