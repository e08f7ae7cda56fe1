package io.rutile.coprocessor.type;

/** Doubles as text, and the roundings that MySQL's functions are made of. */
public final class Reals {
  private Reals() {}

  /** All digits of the shortest decimal, never with an exponent. */
  public static String toText(double value) {
    if (Double.isNaN(value)) {
      return "NaN";
    }
    String sign = Double.doubleToRawLongBits(value) < 0 ? "-" : "";
    return sign
        + (Double.isInfinite(value) ? "inf" : ShortestDecimal.of(Math.abs(value)).toPlainString());
  }

  /** The same with the digits that tell it from other floats. */
  public static String toText(float value) {
    return value == 0 || !Float.isFinite(value)
        ? toText((double) value)
        : ShortestDecimal.of(value).toPlainString();
  }

  /** To the nearest integer; a half goes away from zero. */
  public static double round(double value) {
    double whole = value < 0 ? Math.ceil(value) : Math.floor(value);
    return Math.abs(value - whole) >= 0.5 ? whole + Math.copySign(1, value) : whole;
  }

  /** Ten to this power as repeated multiplication gives it, which is not always the nearest. */
  public static double powerOfTen(int exponent) {
    double result = 1;
    double square = 10;
    for (int left = exponent; left != 0; left /= 2) {
      if (left % 2 != 0) {
        result *= square;
      }
      square *= square;
    }
    return exponent < 0 ? 1 / result : result;
  }
}
