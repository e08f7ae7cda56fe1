package io.rutile.verify.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.verify.check.ListAppendChecker.Attempt;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ListAppendCheckerTest {
  private static final Attempt FIRST = append("1", true);

  private static Attempt append(String element, boolean committed, String... read) {
    return new Attempt(element, Map.of("k", List.of(read)), Set.of("k"), committed);
  }

  private static List<String> check(Attempt second, String... last) {
    return ListAppendChecker.check(List.of(FIRST, second), Map.of("k", List.of(last)));
  }

  @Test
  void serialAppendsPass() {
    assertThat(check(append("2", true, "1"), "1", "2")).isEmpty();
    assertThat(check(append("2", false, "1"), "1")).isEmpty();
  }

  @Test
  void anomaliesAreFound() {
    assertThat(check(append("2", true), "2")).as("lost update").isNotEmpty();
    assertThat(check(append("2", true, "1"), "1")).as("lost commit").isNotEmpty();
    assertThat(check(append("2", false, "1"), "1", "2")).as("aborted write").isNotEmpty();
    assertThat(check(append("2", false, "9"), "1")).as("dirty read").isNotEmpty();
    assertThat(check(append("2", true, "1"), "1", "2", "2")).as("applied twice").isNotEmpty();
  }
}
