package io.rutile.engine.api;

/**
 * The compression of an SST file that is exported for other programs to read.
 *
 * @param level the level on the compression library's own scale; 0 for its default
 */
public record SstCompression(Type type, int level) {
  /** The algorithms that all readers of such files support. */
  public enum Type {
    /** The same as the column family's bottommost level. */
    CF_DEFAULT,
    LZ4,
    SNAPPY,
    ZSTD
  }

  public static final SstCompression CF_DEFAULT = new SstCompression(Type.CF_DEFAULT, 0);
}
