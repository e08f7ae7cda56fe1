package io.rutile.base.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.tls.AllowedNames.Match;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AllowedNamesTest {
  @Test
  void commonAndAlternativeNamesMustBothMatch() {
    AllowedNames names = new AllowedNames(Set.of("node"), Set.of("10.1.1.1"), Match.PART);
    assertThat(names.admit("node", List.of("127.0.0.1", "10.1.1.1"))).isTrue();
    assertThat(names.admit("node", List.of("127.0.0.1"))).isFalse();
    assertThat(names.admit("other", List.of("10.1.1.1"))).isFalse();
  }

  @Test
  void anAlternativeNameDoesNotMatchAnAllowedCommonName() {
    AllowedNames names = new AllowedNames(Set.of("localhost"), Set.of(), Match.PART);
    assertThat(names.admit("node", List.of("localhost"))).isFalse();
  }

  @Test
  void partialMatchAcceptsSubstrings() {
    Set<String> allowed = Set.of("nod");
    assertThat(new AllowedNames(allowed, Set.of(), Match.PART).admit("node", List.of())).isTrue();
    assertThat(new AllowedNames(allowed, Set.of(), Match.WHOLE).admit("node", List.of())).isFalse();
  }
}
