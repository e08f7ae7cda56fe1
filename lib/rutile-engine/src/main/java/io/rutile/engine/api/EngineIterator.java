package io.rutile.engine.api;

/**
 * A cursor over one column family. Not safe for use by several threads at a time. {@link #key()}
 * and {@link #value()} may be called only while {@link #valid()}; the arrays they return belong to
 * the caller.
 */
public interface EngineIterator extends AutoCloseable {
  boolean valid();

  /** Moves to the first key at or after {@code key}. */
  boolean seek(byte[] key);

  /**
   * Moves to the first key at or after {@code key} for a caller who looks at keys that begin with
   * its first {@code prefix} bytes only. Where there is none, the cursor may stand on a later key
   * or on nothing, and the same goes for {@link #next()} from here on: it need not walk over what
   * was deleted behind them.
   */
  default boolean seek(byte[] key, int prefix) {
    return seek(key);
  }

  /** Moves to the last key at or before {@code key}. */
  boolean seekForPrev(byte[] key);

  boolean seekToFirst();

  boolean seekToLast();

  boolean next();

  boolean prev();

  byte[] key();

  byte[] value();

  @Override
  void close();
}
