package io.rutile.engine.api;

import io.rutile.base.threshold.Threshold;
import org.jspecify.annotations.Nullable;

/**
 * Speeds up point lookups of consecutive keys, such as the locks of a large transaction. While each
 * key is the entry that follows the previous key, this steps a cursor, which is far cheaper than a
 * get. Owned by one thread; must be closed before its reader.
 */
public final class NeighborLookup implements AutoCloseable {
  private static final int MIN_HITS_BEFORE_CURSOR = Threshold.of(8);

  private final EngineReader reader;
  private final Cf cf;
  private @Nullable PrefixCursor cursor;
  private int hits;
  private int steps;

  /**
   * The consecutive hits required before a cursor is tried. Doubles after each unprofitable try.
   */
  private long hitsBeforeCursor = MIN_HITS_BEFORE_CURSOR;

  public NeighborLookup(EngineReader reader, Cf cf) {
    this.reader = reader;
    this.cf = cf;
  }

  /** Equivalent to {@link EngineReader#get}, for a key within the reader's range. */
  public byte @Nullable [] get(byte[] key) {
    if (cursor != null) {
      if (cursor.trySteps(key, key.length, 1) >= 0
          && cursor.valid()
          && cursor.key().length == key.length) {
        steps++;
        return cursor.value();
      }
      close();
      hitsBeforeCursor =
          steps < MIN_HITS_BEFORE_CURSOR ? 2 * hitsBeforeCursor : MIN_HITS_BEFORE_CURSOR;
    }
    byte[] value = reader.get(cf, key);
    hits = value == null ? 0 : hits + 1;
    if (hits >= hitsBeforeCursor) {
      hits = 0;
      steps = 0;
      cursor = reader.prefixCursor(cf);
      cursor.seek(key, key.length);
    }
    return value;
  }

  @Override
  public void close() {
    if (cursor != null) {
      cursor.close();
      cursor = null;
    }
  }
}
