package io.rutile.engine.api;

/**
 * A frozen, consistent view of all column families. Any thread may read it; whoever took it closes
 * it.
 */
public interface EngineSnapshot extends EngineReader, AutoCloseable {
  /** Frees the cursors that wait for reuse, which pin memtables and files, and keeps no more. */
  default void stopPooling() {}

  /**
   * Offers the row cache a row as this snapshot has it. It is cached only if it is still current.
   *
   * @param key without the data prefix, and in the write CF without a timestamp
   */
  default void keep(Cf cf, byte[] key, CachedRow row) {
    // An engine without a row cache.
  }

  @Override
  void close();
}
