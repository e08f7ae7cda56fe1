package io.rutile.store.region;

/**
 * Spreads regions evenly over threads or time, regardless of the spacing of their IDs, by Fibonacci
 * hashing. Each thread owns a contiguous range of hashes, so the regions of one thread map to only
 * a few threads of any other pool, on any store.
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
