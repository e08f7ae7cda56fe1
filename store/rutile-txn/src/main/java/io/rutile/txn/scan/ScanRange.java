package io.rutile.txn.scan;

/**
 * What to scan.
 *
 * @param lower first encoded key, inclusive; empty for no bound
 * @param upper encoded key, exclusive; empty for no bound
 * @param keyOnly whether values are left out
 * @param rows how many rows are wanted, as far as that is known; 0 when it is not
 */
public record ScanRange(byte[] lower, byte[] upper, boolean keyOnly, long rows) {
  public ScanRange(byte[] lower, byte[] upper, boolean keyOnly) {
    this(lower, upper, keyOnly, 0);
  }
}
