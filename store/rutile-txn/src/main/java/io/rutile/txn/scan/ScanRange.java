package io.rutile.txn.scan;

/**
 * The bounds and options of a scan.
 *
 * @param lower encoded key, inclusive; empty for unbounded
 * @param upper encoded key, exclusive; empty for unbounded
 * @param keyOnly whether values are omitted
 * @param rows the expected number of rows; 0 if unknown
 */
public record ScanRange(byte[] lower, byte[] upper, boolean keyOnly, long rows) {
  public ScanRange(byte[] lower, byte[] upper, boolean keyOnly) {
    this(lower, upper, keyOnly, 0);
  }
}
