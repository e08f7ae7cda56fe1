package io.rutile.engine.api;

/**
 * How an SST file is compressed that leaves the store, where others have to read it.
 *
 * @param level the library's own scale; 0 for its default
 */
public record SstCompression(Type type, int level) {
  /** A compression that every reader of such files knows. */
  public enum Type {
    /** As the column family compresses its last level. */
    FAMILY,
    LZ4,
    SNAPPY,
    ZSTD
  }

  public static final SstCompression FAMILY = new SstCompression(Type.FAMILY, 0);
}
