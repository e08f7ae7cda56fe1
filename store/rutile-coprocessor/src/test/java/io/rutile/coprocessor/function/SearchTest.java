package io.rutile.coprocessor.function;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.Seeds;
import io.rutile.coprocessor.collation.Collation;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Checks substring search and LIKE against naive implementations. */
class SearchTest {
  private static final int ROUNDS = 10_000;

  @Seeds(3)
  void findsTheFirstAndLastOccurrence(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < ROUNDS; i++) {
      String text = text(random, 200, "ab");
      String needle = text(random, 12, i % 3 == 0 ? "a" : "ab");
      byte[] haystack = ("x" + text + "a").getBytes(ISO_8859_1);
      byte[] needleBytes = needle.getBytes(ISO_8859_1);
      int first =
          Search.indexOf(haystack, 1, haystack.length - 1, needleBytes, 0, needleBytes.length);
      assertThat(first).as("%s in %s", needle, text).isEqualTo(shiftByOne(text.indexOf(needle)));
      int last =
          Search.lastIndexOf(haystack, 1, haystack.length - 1, needleBytes, 0, needleBytes.length);
      assertThat(last).as("%s in %s", needle, text).isEqualTo(shiftByOne(text.lastIndexOf(needle)));
    }
  }

  private static int shiftByOne(int found) {
    return found < 0 ? Search.NONE : found + 1;
  }

  @Seeds(3)
  void likeAgreesWithBacktracking(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < ROUNDS; i++) {
      String text = text(random, 9, "abé");
      String pattern = text(random, 8, i % 2 == 0 ? "ab%é" : "ab%_é\\");
      for (int id : new int[] {46, -45, -63}) {
        String foldedText = id == -63 ? bytewise(text) : text;
        String foldedPattern = id == -63 ? bytewise(pattern) : pattern;
        if (id == -45) {
          foldedText = foldedText.replace('é', 'e');
          foldedPattern = foldedPattern.replace('é', 'e');
        }
        byte[] bytes = pattern.getBytes(UTF_8);
        byte[] textBytes = text.getBytes(UTF_8);
        assertThat(
                new LikePattern(Collation.of(id), bytes, 0, bytes.length, '\\')
                    .matches(textBytes, 0, textBytes.length))
            .as("%s like %s in %s", text, pattern, id)
            .isEqualTo(matches(foldedText, 0, foldedPattern, 0));
      }
    }
  }

  private static String bytewise(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  private static boolean matches(String text, int pos, String pattern, int from) {
    if (from == pattern.length()) {
      return pos == text.length();
    }
    char next = pattern.charAt(from);
    if (next == '%') {
      return matches(text, pos, pattern, from + 1)
          || pos < text.length() && matches(text, pos + 1, pattern, from);
    }
    boolean escapes = next == '\\' && from + 1 < pattern.length();
    char expected = escapes ? pattern.charAt(from + 1) : next;
    return pos < text.length()
        && (next == '_' || text.charAt(pos) == expected)
        && matches(text, pos + 1, pattern, from + (escapes ? 2 : 1));
  }

  @Test
  void repetitiveTextTakesLinearTime() {
    byte[] text = new byte[2_000_000];
    Arrays.fill(text, (byte) 'a');
    byte[] needle = new byte[500_000];
    Arrays.fill(needle, (byte) 'a');
    needle[needle.length - 1] = 'b';
    assertThat(Search.indexOf(text, 0, text.length, needle, 0, needle.length))
        .isEqualTo(Search.NONE);
    needle[0] = '%';
    assertThat(
            new LikePattern(Collation.of(-45), needle, 0, needle.length, '\\')
                .matches(text, 0, text.length))
        .isFalse();
  }

  private static String text(SplittableRandom random, int max, String letters) {
    StringBuilder text = new StringBuilder();
    for (int length = random.nextInt(max + 1); length > 0; length--) {
      text.append(letters.charAt(random.nextInt(letters.length())));
    }
    return text.toString();
  }
}
