package io.rutile.engine.api;

/** Writes one SST file of keys in strictly ascending order. Used by one thread. */
public interface SstWriter extends AutoCloseable {
  void put(byte[] key, byte[] value);

  void delete(byte[] key);

  /**
   * Completes and syncs the file. If no key was written, returns 0, and {@link #close} deletes the
   * file.
   */
  long finish();

  /** Discards an unfinished file. */
  @Override
  void close();
}
