package io.rutile.base.tls;

import java.util.Collection;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * The names that a peer's certificate must have. Where both sets are given, both must match; an
 * empty set admits every name.
 *
 * @param commonNames of which the certificate's common name must match one
 * @param alternativeNames of which one of the certificate's alternative names must match one
 * @param match says whether a name that is allowed (first) admits one of a certificate (second)
 */
public record AllowedNames(Set<String> commonNames, Set<String> alternativeNames, Match match) {
  /** How a name that is allowed is compared with one of a certificate. */
  public enum Match {
    /** They are equal, as PD has it. */
    WHOLE(String::equals),
    /** The certificate's name contains the allowed one, as TiKV has it. */
    PART((allowed, shown) -> shown.contains(allowed));

    private final BiPredicate<String, String> admits;

    Match(BiPredicate<String, String> admits) {
      this.admits = admits;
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
    return admitsOne(commonNames, Set.of(commonName)) && admitsOne(alternativeNames, alternatives);
  }

  private boolean admitsOne(Set<String> allowed, Collection<String> shown) {
    return allowed.isEmpty()
        || shown.stream()
            .anyMatch(name -> allowed.stream().anyMatch(one -> match.admits.test(one, name)));
  }
}
