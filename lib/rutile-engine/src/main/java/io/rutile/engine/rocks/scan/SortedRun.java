package io.rutile.engine.rocks.scan;

import io.rutile.engine.api.EntriesAhead;

/**
 * Part of a family's data with each key once, in key order: what memtables hold, or the files of a
 * level. Stands on an entry while {@link #valid}. Owned by the cursor that merges it with others.
 */
abstract class SortedRun implements AutoCloseable {
  long keyAddress;
  int keyLength;
  long valueAddress;
  int valueLength;

  /** So many leading bytes are known to be those of this run's key before. */
  int shared;

  /** The number of the write that made the entry: the higher, the newer. 0 when it is not known. */
  long entrySequence;

  boolean valid;

  /** Whether the entry is a deletion, which hides the key's entries in older runs. */
  boolean deleted;

  /** Whether the entry was given out or passed over, so that a scan goes on behind it. */
  boolean taken;

  /**
   * Moves to the next entry.
   *
   * @throws FallbackException when the data has something that only RocksDB understands. Key and
   *     marks are then those of the entry before
   */
  abstract boolean next();

  /**
   * Shows values that follow this entry, as far as they need no more than a look at the same block.
   */
  int lookAhead(EntriesAhead into, int most) {
    return 0;
  }

  /** Moves to the entry of this number, from 1 on, of those that were shown. */
  void skip(EntriesAhead shown, int count) {
    throw new IllegalStateException("no entries have been exposed for reading in place");
  }

  /** Whether another run may have newer and older entries than this. */
  abstract boolean isUnordered();

  @Override
  public abstract void close();
}
