package io.rutile.engine.api;

/**
 * A consistent, point-in-time view of all column families. Any thread may read it; its creator
 * closes it.
 */
public interface EngineSnapshot extends EngineReader, AutoCloseable {
  /** Frees the pooled cursors, which pin memtables and files, and disables further pooling. */
  default void stopPooling() {}

  /**
   * Offers a row read from this snapshot to the row cache. It is cached only if still current.
   *
   * @param key the key without the data prefix, and in the write CF without a timestamp
   */
  default void offerToRowCache(Cf cf, byte[] key, CachedRow row) {
    // No row cache by default.
  }

  @Override
  void close();
}
