package io.rutile.engine.api;

/**
 * How to read.
 *
 * @param fillCache whether blocks that are read enter the block cache
 * @param readaheadBytes size of read-ahead for long scans, 0 for the engine's own choice
 * @param entries how many entries a scan will look at, as far as that is known; 0 when it is not
 * @param afterTs the scan may omit versions and tombstones with this timestamp or an older one, and
 *     so skip SST files that have no others; 0 to omit none
 */
public record ReadOptions(boolean fillCache, long readaheadBytes, int entries, long afterTs) {
  public static final ReadOptions DEFAULT = new ReadOptions(true, 0, 0, 0);

  public ReadOptions withFillCache(boolean fill) {
    return new ReadOptions(fill, readaheadBytes, entries, afterTs);
  }

  public ReadOptions withReadaheadBytes(long bytes) {
    return new ReadOptions(fillCache, bytes, entries, afterTs);
  }

  public ReadOptions withEntries(long count) {
    return new ReadOptions(
        fillCache, readaheadBytes, (int) Math.min(count, Integer.MAX_VALUE), afterTs);
  }

  public ReadOptions withAfterTs(long timestamp) {
    return new ReadOptions(fillCache, readaheadBytes, entries, timestamp);
  }
}
