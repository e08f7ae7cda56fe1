package io.rutile.base.text;

import java.util.Locale;

/**
 * Locale-independent text formatting. The build forbids {@link String#formatted}, which uses the
 * default locale's digits and separators: keys formatted by one run might not be found by the next.
 */
public final class Texts {
  private static final String[] SIZES = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};

  private Texts() {}

  public static String format(String pattern, Object... values) {
    return String.format(Locale.ROOT, pattern, values);
  }

  /** The text, cut to {@code maxChars} and marked with an ellipsis if it is longer. */
  public static String abbreviate(String text, int maxChars) {
    if (text.length() <= maxChars) {
      return text;
    }
    boolean splitsPair = Character.isLowSurrogate(text.charAt(maxChars));
    return text.substring(0, splitsPair ? maxChars - 1 : maxChars) + "…";
  }

  /** A size as PD shows it, with up to four significant digits: {@code 1.5GiB}. */
  public static String bytes(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1024 && unit < SIZES.length - 1) {
      value /= 1024;
      unit++;
    }
    int decimals = value >= 1000 ? 0 : value >= 100 ? 1 : value >= 10 ? 2 : 3;
    String text = format("%." + decimals + "f", value);
    if (text.indexOf('.') >= 0) {
      text = text.replaceAll("0+$", "").replaceAll("\\.$", "");
    }
    return text + SIZES[unit];
  }
}
