package io.rutile.base.release;

import java.util.Objects;

/**
 * Identifies this Rutile release. Clients and deployment tools enable features by the version that
 * a server reports, so the protocols' version fields carry {@link ReleaseVersion#CURRENT}, and
 * Rutile's own version goes in the field for TiKV's git hash.
 */
public final class Build {
  /** From the jar's manifest; {@code development} when run from class files. */
  public static final String VERSION =
      Objects.requireNonNullElse(
          Build.class.getPackage().getImplementationVersion(), "development");

  /** What stores and PD members report as their {@code git_hash}. */
  public static final String GIT_HASH = StoreProgram.GIT_HASH_PREFIX + "-" + VERSION;

  /** Both versions, for display. */
  public static final String DESCRIPTION =
      "Rutile " + VERSION + " (compatible with TiKV " + ReleaseVersion.CURRENT + ")";

  private Build() {}
}
