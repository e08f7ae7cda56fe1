package io.rutile.store.region;

/**
 * The range that one read covered, in encoded keys.
 *
 * @param from the lowest key
 * @param middle the median key
 * @param to the highest key, inclusive
 * @param entries how many entries it read
 */
public record ReadRange(byte[] from, byte[] middle, byte[] to, long entries) {
  public static ReadRange point(byte[] key) {
    return new ReadRange(key, key, key, 1);
  }
}
