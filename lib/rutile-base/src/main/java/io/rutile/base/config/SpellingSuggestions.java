package io.rutile.base.config;

import java.util.Arrays;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Suggests a correction for a misspelled word. */
public final class SpellingSuggestions {
  private SpellingSuggestions() {}

  /** The candidate with the smallest edit distance, or null if none is close. */
  public static @Nullable String closestMatch(String word, Collection<String> candidates) {
    String nearest = null;
    int minDistance = Math.max(2, word.length() / 4) + 1;
    for (String candidate : candidates) {
      int distance = editDistance(word, candidate);
      if (distance < minDistance) {
        minDistance = distance;
        nearest = candidate;
      }
    }
    return nearest;
  }

  /** The Levenshtein distance. */
  static int editDistance(String a, String b) {
    int[] row = new int[b.length() + 1];
    Arrays.setAll(row, i -> i);
    for (int i = 1; i <= a.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[b.length()];
  }
}
