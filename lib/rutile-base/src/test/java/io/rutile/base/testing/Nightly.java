package io.rutile.base.testing;

/** Sizes the nightly tests that repeat a fault or a search. */
public final class Nightly {
  private Nightly() {}

  /** {@code brief} with {@code -Drutile.night.seconds=0}, as in CI, and otherwise {@code full}. */
  public static int rounds(int brief, int full) {
    return Long.getLong("rutile.night.seconds", 1) == 0 ? brief : full;
  }
}
