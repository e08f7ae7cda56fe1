package io.rutile.engine.api;

/**
 * The work that an engine has done for one thread's reads.
 *
 * @param deletesSkipped tombstones that iterators stepped over
 * @param keysSkipped entries that iterators stepped over, including overwritten ones
 * @param blockReads blocks that were not in the block cache
 */
public record ReadCounters(
    long deletesSkipped,
    long keysSkipped,
    long blockCacheHits,
    long blockReads,
    long blockReadBytes) {
  public static final ReadCounters NONE = new ReadCounters(0, 0, 0, 0, 0);

  /** The work done since an earlier reading on the same thread. */
  public ReadCounters since(ReadCounters earlier) {
    return new ReadCounters(
        deletesSkipped - earlier.deletesSkipped,
        keysSkipped - earlier.keysSkipped,
        blockCacheHits - earlier.blockCacheHits,
        blockReads - earlier.blockReads,
        blockReadBytes - earlier.blockReadBytes);
  }
}
