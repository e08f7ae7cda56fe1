package io.rutile.base.testing;

/**
 * Where a randomized test starts. The default build always starts at 1, so it is repeatable; CI
 * derives {@code rutile.from} from the commit, so every commit explores new seeds.
 */
public final class FirstSeed {
  private FirstSeed() {}

  /** {@code rutile.seed} when replaying one seed, else {@code rutile.from}, else 1. */
  public static long get() {
    return Long.getLong("rutile.seed", Long.getLong("rutile.from", 1));
  }
}
