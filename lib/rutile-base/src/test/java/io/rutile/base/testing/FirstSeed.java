package io.rutile.base.testing;

/**
 * The first seed of a randomized test. The default build always starts at 1, so it is repeatable;
 * CI derives {@code rutile.from} from the commit, so every commit explores new seeds.
 */
public final class FirstSeed {
  private FirstSeed() {}

  /** Returns {@code rutile.seed} if set, otherwise {@code rutile.from}, which defaults to 1. */
  public static long get() {
    return Long.getLong("rutile.seed", Long.getLong("rutile.from", 1));
  }
}
