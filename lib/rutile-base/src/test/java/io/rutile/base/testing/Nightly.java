package io.rutile.base.testing;

/** Chooses the number of rounds for nightly tests that repeat a fault or a search. */
public final class Nightly {
  private Nightly() {}

  /**
   * Returns {@code brief} if {@code -Drutile.night.seconds=0} is set, as in CI, and {@code full}
   * otherwise.
   */
  public static int rounds(int brief, int full) {
    return Long.getLong("rutile.night.seconds", 1) == 0 ? brief : full;
  }
}
