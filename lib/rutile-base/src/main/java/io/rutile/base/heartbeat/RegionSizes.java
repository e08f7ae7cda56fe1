package io.rutile.base.heartbeat;

/**
 * A store's region size limits. The store splits a region that reaches either maximum into regions
 * of the split size.
 */
public record RegionSizes(long maxBytes, long splitBytes, long maxKeys, long splitKeys) {
  /** TiKV's defaults, for stores that do not report their settings. */
  public static final RegionSizes TIKV_DEFAULTS =
      new RegionSizes(384L << 20, 256L << 20, 3_840_000, 2_560_000);

  public boolean isOversized(long bytes, long keys) {
    return bytes >= maxBytes || keys >= maxKeys;
  }

  /** Returns the lower value of each limit. */
  public RegionSizes min(RegionSizes other) {
    return new RegionSizes(
        Math.min(maxBytes, other.maxBytes),
        Math.min(splitBytes, other.splitBytes),
        Math.min(maxKeys, other.maxKeys),
        Math.min(splitKeys, other.splitKeys));
  }
}
