package io.rutile.coprocessor.type;

/** Formats and rounds doubles for MySQL's functions. */
public final class Reals {
  private Reals() {}

  /** Formats the shortest round-trip decimal, without an exponent. */
  public static String toText(double value) {
    if (Double.isNaN(value)) {
      return "NaN";
    }
    String sign = Double.doubleToRawLongBits(value) < 0 ? "-" : "";
    return sign
        + (Double.isInfinite(value) ? "inf" : ShortestDecimal.of(Math.abs(value)).toPlainString());
  }

  /** Formats the shortest decimal that identifies this float. */
  public static String toText(float value) {
    return value == 0 || !Float.isFinite(value)
        ? toText((double) value)
        : ShortestDecimal.of(value).toPlainString();
  }

  /** Rounds to the nearest integer, with ties away from zero. */
  public static double round(double value) {
    double whole = value < 0 ? Math.ceil(value) : Math.floor(value);
    return Math.abs(value - whole) >= 0.5 ? whole + Math.copySign(1, value) : whole;
  }

  /** A power of ten by repeated squaring, which is not always correctly rounded. */
  public static double powerOfTen(int exponent) {
    double result = 1;
    double square = 10;
    for (int remaining = exponent; remaining != 0; remaining /= 2) {
      if (remaining % 2 != 0) {
        result *= square;
      }
      square *= square;
    }
    return exponent < 0 ? 1 / result : result;
  }
}
