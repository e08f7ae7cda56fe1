package io.rutile.base.tls;

import java.util.Collection;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * The names that a peer's certificate must have. If both sets are given, both must match; an empty
 * set allows any name.
 *
 * @param commonNames the certificate's Common Name must match one of these
 * @param alternativeNames one of its Subject Alternative Names must match one of these
 * @param match how names are compared
 */
public record AllowedNames(Set<String> commonNames, Set<String> alternativeNames, Match match) {
  /** How an allowed name is compared with a name in a certificate. */
  public enum Match {
    /** Exact match, as in PD. */
    WHOLE(String::equals),
    /** The certificate's name contains the allowed one, as in TiKV. */
    PART((allowed, presented) -> presented.contains(allowed));

    private final BiPredicate<String, String> predicate;

    Match(BiPredicate<String, String> predicate) {
      this.predicate = predicate;
    }
  }

  /** Admits every peer whose certificate is trusted. */
  public static final AllowedNames ANY = new AllowedNames(Set.of(), Set.of(), Match.WHOLE);

  public AllowedNames {
    commonNames = Set.copyOf(commonNames);
    alternativeNames = Set.copyOf(alternativeNames);
  }

  public boolean isAny() {
    return commonNames.isEmpty() && alternativeNames.isEmpty();
  }

  /** Whether a certificate with these names is admitted. */
  public boolean admit(String commonName, Collection<String> alternatives) {
    return matchesAny(commonNames, Set.of(commonName))
        && matchesAny(alternativeNames, alternatives);
  }

  private boolean matchesAny(Set<String> allowed, Collection<String> presented) {
    return allowed.isEmpty()
        || presented.stream()
            .anyMatch(name ->
                allowed.stream().anyMatch(allowedName -> match.predicate.test(allowedName, name)));
  }
}
