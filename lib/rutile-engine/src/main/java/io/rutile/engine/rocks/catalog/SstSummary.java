package io.rutile.engine.rocks.catalog;

/**
 * The table properties of an SST file, or their sums over several.
 *
 * @param rawBytes of keys and values before compression
 * @param puts entries other than tombstones
 */
public record SstSummary(long fileBytes, long rawBytes, long puts) {
  static final SstSummary EMPTY = new SstSummary(0, 0, 0);

  SstSummary plus(SstSummary other) {
    return new SstSummary(
        fileBytes + other.fileBytes, rawBytes + other.rawBytes, puts + other.puts);
  }
}
