package io.rutile.engine.rocks.scan;

import io.rutile.engine.api.LookAheadBatch;

/**
 * A sorted run of a CF, with each key at most once: the memtables, or the files of a level. It is
 * positioned on an entry while {@link #valid}. Owned by the cursor that merges it with others.
 */
abstract class SortedRun implements AutoCloseable {
  long keyAddress;
  int keyLength;
  long valueAddress;
  int valueLength;

  /** How many leading bytes the key is known to share with this run's previous key. */
  int sharedPrefixLength;

  /** The entry's sequence number; 0 if unknown. */
  long entrySequence;

  boolean valid;

  /** Whether the entry is a deletion, which hides the key's entries in older runs. */
  boolean deleted;

  /**
   * Whether the entry has been returned or skipped, so that a fallback to RocksDB's iterator
   * resumes after it.
   */
  boolean consumed;

  /**
   * Moves to the next entry.
   *
   * @throws FallbackException if the data uses a feature that only RocksDB's iterator supports; the
   *     key and flags still describe the previous entry
   */
  abstract boolean next();

  /** Reads up to {@code maxEntries} more entries of the current block, and returns the count. */
  int lookAhead(LookAheadBatch batch, int maxEntries) {
    return 0;
  }

  /** Moves to the entry at this one-based position in the look-ahead batch. */
  void skip(LookAheadBatch batch, int count) {
    throw new IllegalStateException("cannot skip without a look-ahead batch");
  }

  /** Whether this is an L0 run, whose entries may be newer or older than another L0 run's. */
  abstract boolean isUnordered();

  @Override
  public abstract void close();
}
