package io.rutile.engine.rocks.catalog;

/**
 * The table properties of an SST file, or their equivalent for some of its blocks.
 *
 * @param rawBytes the uncompressed size of keys and values
 * @param puts the number of entries other than tombstones
 */
public record SstSummary(long fileBytes, long rawBytes, long puts, long tombstones) {
  static final SstSummary EMPTY = new SstSummary(0, 0, 0, 0);

  /** Uncompressed bytes per byte on disk. */
  double compressionRatio() {
    return rawBytes / (double) Math.max(1, fileBytes);
  }
}
