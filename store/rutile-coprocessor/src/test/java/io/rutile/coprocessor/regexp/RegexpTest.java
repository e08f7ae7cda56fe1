package io.rutile.coprocessor.regexp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.FirstSeed;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class RegexpTest {
  private static final int POSITIONS = 20;
  private static final int WARMUP_SEARCHES = 35;

  @Test
  void matchesAgreeWithTheRustDialect() throws Exception {
    for (String line : lines("/regexp/matches.tsv")) {
      String[] cells = line.split("\t", -1);
      byte[] text = unescape(cells[1]).getBytes(UTF_8);
      String pattern = unescape(cells[0]);
      assertThat(matches(pattern, text)).as(line).isEqualTo(cells[2]);
      Regexp regexp = Regexp.compile(pattern, 0);
      for (int i = 0; i < WARMUP_SEARCHES; i++) {
        assertThat(regexp.matches(text, 0, text.length)).as(line).isEqualTo(!cells[2].equals("-"));
      }
    }
  }

  /** A regexp switches from the NFA to an automaton after enough searches. */
  @Test
  void dfaAgreesWithNfa() throws Exception {
    long seed = FirstSeed.get();
    Random random = new Random(seed);
    List<String> pieces =
        List.of("a", "b", "中", ".", "[ab]", "[^a]", "\\d", "^", "$", "(a|b中)", "(ab)", "(|b)", "1");
    List<String> repeats = List.of("", "", "", "*", "+", "?", "*?", "{2}", "{1,3}");
    for (int i = 0; i < 500; i++) {
      StringBuilder pattern = new StringBuilder();
      for (int piece = 0; piece <= random.nextInt(6); piece++) {
        pattern
            .append(pieces.get(random.nextInt(pieces.size())))
            .append(repeats.get(random.nextInt(repeats.size())))
            .append(random.nextInt(6) == 0 ? "|" : "");
      }
      Regexp warmed = Regexp.compile(pattern.toString(), 0);
      Regexp search = Regexp.compile(pattern.toString(), 2);
      for (int searches = 0; searches < 2 * WARMUP_SEARCHES; searches++) {
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(8), 0, 5).forEach(c -> text.append("ab中1\n".charAt(c)));
        byte[] bytes = text.toString().getBytes(UTF_8);
        assertThat(warmed.matches(bytes, 0, bytes.length))
            .as("seed %d: %s in %s", seed, pattern, text)
            .isEqualTo(search.find(bytes, 0, bytes.length, 0, new int[2]));
      }
    }
  }

  /** This pattern has 2^16 DFA states. */
  @Test
  void fallsBackToTheNfaWhenThereAreTooManyStates() throws Exception {
    Regexp regexp = Regexp.compile("a[ab]{15}c", 0);
    byte[] letters = new byte[20_000];
    Random random = new Random(5);
    for (int i = 0; i < letters.length; i++) {
      letters[i] = (byte) (random.nextBoolean() ? 'a' : 'b');
    }
    for (int i = 0; i < WARMUP_SEARCHES; i++) {
      assertThat(regexp.matches(letters, 0, letters.length)).isFalse();
    }
    letters[5000] = 'a';
    letters[5016] = 'c';
    assertThat(regexp.matches(letters, 0, letters.length)).isTrue();
  }

  private static String matches(String pattern, byte[] text) throws RegexpException {
    // Pad the text, to check that the search ignores bytes outside its range.
    byte[] padded = new byte[text.length + 2];
    Arrays.fill(padded, (byte) 'a');
    System.arraycopy(text, 0, padded, 1, text.length);
    int[] found = new int[POSITIONS];
    Matches matches =
        new Matches(Regexp.compile(pattern, POSITIONS), padded, 1, text.length + 1, found);
    StringBuilder result = new StringBuilder();
    while (matches.next()) {
      int length = POSITIONS;
      while (length > 2 && found[length - 1] < 0) {
        length--;
      }
      result
          .append(result.isEmpty() ? "" : " ")
          .append(
              Arrays.stream(found, 0, length)
                  .mapToObj(position -> position < 0 ? "-1" : String.valueOf(position - 1))
                  .collect(Collectors.joining(",")));
    }
    return result.isEmpty() ? "-" : result.toString();
  }

  @Test
  void errorsPointToTheirPosition() throws IOException {
    for (String line : lines("/regexp/errors.tsv")) {
      String[] cells = line.split("\t", -1);
      assertThatThrownBy(() -> Regexp.compile(unescape(cells[0]), 0))
          .isInstanceOf(RegexpException.class)
          .hasMessage(unescape(cells[1]));
    }
  }

  @Test
  @Timeout(20)
  void pathologicalPatternsTakeLinearTime() throws RegexpException {
    byte[] text = "a".repeat(30_000).getBytes(UTF_8);
    for (String pattern : List.of("(a*)*b", "(a|a)*b", "(a|aa)+$b", "(.*)(.*)(.*)(.*)(.*)x")) {
      assertThat(Regexp.compile(pattern, 0).matches(text, 0, text.length)).isFalse();
    }
  }

  @Test
  void oversizedPatternsAreRejected() {
    for (String pattern : List.of("((a{1000}){1000}){1000}", "(?:){4000000000}a{900000}")) {
      assertThatThrownBy(() -> Regexp.compile(pattern, 0)).hasMessageContaining("TooBig");
    }
    assertThatThrownBy(() -> Regexp.compile("(".repeat(100_000), 0))
        .isInstanceOf(RegexpException.class);
  }

  private static List<String> lines(String name) throws IOException {
    try (InputStream file = RegexpTest.class.getResourceAsStream(name)) {
      return new String(file.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .toList();
    }
  }

  private static String unescape(String text) {
    return text.translateEscapes();
  }
}
