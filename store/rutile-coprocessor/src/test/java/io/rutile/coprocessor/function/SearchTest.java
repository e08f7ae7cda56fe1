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
      String part = text(random, 12, i % 3 == 0 ? "a" : "ab");
      byte[] all = ("x" + text + "a").getBytes(ISO_8859_1);
      byte[] wanted = part.getBytes(ISO_8859_1);
      int first = Search.first(all, 1, all.length - 1, wanted, 0, wanted.length);
      assertThat(first).as("%s in %s", part, text).isEqualTo(oneMore(text.indexOf(part)));
      int last = Search.last(all, 1, all.length - 1, wanted, 0, wanted.length);
      assertThat(last).as("%s in %s", part, text).isEqualTo(oneMore(text.lastIndexOf(part)));
    }
  }

  private static int oneMore(int found) {
    return found < 0 ? Search.NONE : found + 1;
  }

  @Seeds(3)
  void likeAgreesWithBacktracking(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < ROUNDS; i++) {
      String text = text(random, 9, "abé");
      String pattern = text(random, 8, i % 2 == 0 ? "ab%é" : "ab%_é\\");
      for (int id : new int[] {46, -45, -63}) {
        String seen = id == -63 ? bytewise(text) : text;
        String wanted = id == -63 ? bytewise(pattern) : pattern;
        if (id == -45) {
          seen = seen.replace('é', 'e');
          wanted = wanted.replace('é', 'e');
        }
        byte[] bytes = pattern.getBytes(UTF_8);
        byte[] given = text.getBytes(UTF_8);
        assertThat(
                new LikePattern(Collation.of(id), bytes, 0, bytes.length, '\\')
                    .matches(given, 0, given.length))
            .as("%s like %s in %s", text, pattern, id)
            .isEqualTo(matches(seen, 0, wanted, 0));
      }
    }
  }

  private static String bytewise(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  private static boolean matches(String text, int at, String pattern, int from) {
    if (from == pattern.length()) {
      return at == text.length();
    }
    char next = pattern.charAt(from);
    if (next == '%') {
      return matches(text, at, pattern, from + 1)
          || at < text.length() && matches(text, at + 1, pattern, from);
    }
    boolean escapes = next == '\\' && from + 1 < pattern.length();
    char wanted = escapes ? pattern.charAt(from + 1) : next;
    return at < text.length()
        && (next == '_' || text.charAt(at) == wanted)
        && matches(text, at + 1, pattern, from + (escapes ? 2 : 1));
  }

  @Test
  void repetitiveTextTakesLinearTime() {
    byte[] text = new byte[2_000_000];
    Arrays.fill(text, (byte) 'a');
    byte[] part = new byte[500_000];
    Arrays.fill(part, (byte) 'a');
    part[part.length - 1] = 'b';
    assertThat(Search.first(text, 0, text.length, part, 0, part.length)).isEqualTo(Search.NONE);
    part[0] = '%';
    assertThat(
            new LikePattern(Collation.of(-45), part, 0, part.length, '\\')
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
