package io.rutile.store.region;

/**
 * Spreads regions evenly, regardless of the spacing of their IDs, by Fibonacci hashing. Regions
 * have the same order for every pool size and store, so a batch from one thread goes to only a few
 * other threads.
 */
public final class RegionSpread {
  private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

  private RegionSpread() {}

  /** The region's thread in a pool of this size. */
  public static int indexOf(long regionId, int size) {
    return (int) offsetOf(regionId, size);
  }

  /** Maps the region to an offset in [0, length). */
  public static long offsetOf(long regionId, long length) {
    return Math.unsignedMultiplyHigh(regionId * GOLDEN_RATIO, length);
  }
}
