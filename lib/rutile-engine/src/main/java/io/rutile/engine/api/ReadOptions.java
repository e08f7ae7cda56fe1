package io.rutile.engine.api;

/**
 * Options for a scan.
 *
 * @param fillCache whether to add the blocks read to the block cache
 * @param entries the expected number of entries; 0 if unknown
 * @param afterTs the scan may omit versions and tombstones at or below this timestamp, and so skip
 *     SST files that contain nothing newer; 0 to omit nothing
 */
public record ReadOptions(boolean fillCache, int entries, long afterTs) {
  public static final ReadOptions DEFAULT = new ReadOptions(true, 0, 0);

  public ReadOptions withFillCache(boolean fill) {
    return new ReadOptions(fill, entries, afterTs);
  }

  public ReadOptions withEntries(long count) {
    return new ReadOptions(fillCache, (int) Math.min(count, Integer.MAX_VALUE), afterTs);
  }

  public ReadOptions withAfterTs(long timestamp) {
    return new ReadOptions(fillCache, entries, timestamp);
  }
}
