package io.rutile.engine.api;

/**
 * A cursor over the entries that share a prefix, such as the versions of one row. It shows all of
 * them and no others, so its end always means that the prefix has no further entry. Where it stands
 * is undefined until the first {@link #seek}. Owned by one thread.
 */
public interface PrefixCursor extends AutoCloseable {
  /** A cursor that closes the iterator with itself. */
  static PrefixCursor over(EngineIterator iterator) {
    return new IteratorPrefixCursor(iterator);
  }

  /**
   * Moves to the first entry at or after {@code key} that begins with its first {@code prefix}
   * bytes. Returns whether there is one.
   */
  boolean seek(byte[] key, int prefix);

  /**
   * Tries to do the same as {@link #seek} by stepping forward, which costs a fraction of it. It may
   * give up for any reason, and then the cursor is on no entry until the next seek.
   *
   * @return the steps taken if it succeeded, or else their complement, which is negative
   */
  int trySteps(byte[] key, int prefix, int maxSteps);

  /** Moves to the next entry with the prefix. Returns whether there is one. */
  boolean next();

  /** Whether the cursor is on an entry, as {@link #next}, {@link #key} and {@link #value} need. */
  boolean valid();

  /** The caller must not change the array. */
  byte[] key();

  byte[] value();

  @Override
  void close();
}
