package io.rutile.engine.api;

/**
 * A cursor over the entries that share a prefix, such as the versions of one row. It returns all of
 * them and no others, so an invalid cursor means that the prefix is exhausted. Its position is
 * undefined until the first {@link #seek}. Owned by one thread.
 */
public interface PrefixCursor extends AutoCloseable {
  /** Wraps an iterator, and takes ownership of it. */
  static PrefixCursor wrap(EngineIterator iterator) {
    return new IteratorPrefixCursor(iterator);
  }

  /**
   * Moves to the first entry at or after {@code key} that begins with its first {@code
   * prefixLength} bytes. Returns whether there is one.
   */
  boolean seek(byte[] key, int prefixLength);

  /**
   * Tries to do the same as {@link #seek} by stepping forward, which is much cheaper. It may give
   * up for any reason, which leaves the cursor invalid until the next seek.
   *
   * @return the number of steps taken if it succeeded, or the bitwise complement of that number
   *     (which is negative) if it gave up
   */
  int trySteps(byte[] key, int prefixLength, int maxSteps);

  /** Moves to the next entry with the prefix. Returns whether there is one. */
  boolean next();

  /**
   * Whether the cursor is on an entry, as {@link #next}, {@link #key} and {@link #value} require.
   */
  boolean valid();

  /** Returns the current key. The caller must not change the array. */
  byte[] key();

  byte[] value();

  @Override
  void close();
}
