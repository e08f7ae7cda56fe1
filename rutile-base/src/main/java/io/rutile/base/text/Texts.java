package io.rutile.base.text;

import java.util.Locale;

/**
 * Formats text the same in every country. {@link String#formatted} takes the digits and separators
 * of the process's language, with which keys of one start are not found by the next; the build
 * refuses it.
 */
public final class Texts {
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
}
