package io.rutile.base.release;

import java.util.Optional;

/**
 * Decides which Rutile and TiKV stores may serve in the same cluster. An incompatible store is
 * rejected before any region has a peer on it.
 */
public final class MixedCluster {
  private static final ReleaseVersion MIN_TIKV_VERSION = new ReleaseVersion(6, 5, 0);

  /** The first TiKV release whose compatibility has not been checked. */
  private static final ReleaseVersion FIRST_UNCHECKED_VERSION = new ReleaseVersion(10, 0, 0);

  /** The versions for which {@link #isKnown} holds, for error messages. */
  public static final String KNOWN_VERSIONS = MIN_TIKV_VERSION + " to 9.x";

  private MixedCluster() {}

  /** Returns why {@code joining} may not share a cluster with {@code existing}; empty if it may. */
  public static Optional<String> incompatibility(ClusterStore joining, ClusterStore existing) {
    if (joining.program() == StoreProgram.TIKV && existing.program().isRutile()) {
      return incompatibility(existing, joining);
    }
    if (!joining.program().isRutile() || existing.program() != StoreProgram.TIKV) {
      return Optional.empty();
    }
    if (joining.program() == StoreProgram.FIRST_RUTILE) {
      return Optional.of(joining + ", must be upgraded before it can share regions with TiKV");
    }
    return isKnown(existing.version())
        ? Optional.empty()
        : Optional.of(existing + ": mixed clusters are supported only with TiKV " + KNOWN_VERSIONS);
  }

  /** Whether Rutile can share a cluster with this TiKV version, and replace its stores. */
  public static boolean isKnown(String version) {
    ReleaseVersion parsed = ReleaseVersion.parse(version);
    return parsed != null
        && parsed.compareTo(MIN_TIKV_VERSION) >= 0
        && parsed.compareTo(FIRST_UNCHECKED_VERSION) < 0;
  }
}
