package io.rutile.engine.api;

import org.jspecify.annotations.Nullable;

/**
 * Looks at the records of a family as they are compacted and says which to drop. Called by the
 * engine's background threads, which must not be held up: a filter may read the engine, but must
 * not write to it or wait for a thread that does. A record that is dropped is gone for every
 * snapshot, too.
 */
@FunctionalInterface
public interface CompactionFilter {
  /** What looks at the records of one compaction; null when all of them stay. */
  @Nullable Run begin();

  /**
   * One compaction, or one of the ranges that it is split into: the newest state of each key of its
   * input, in the order of keys. Other files may hold more versions of what a caller takes for one
   * row, and a tombstone may have deleted a record that is shown here. Owned by the thread that
   * compacts. What it throws lets the record stay.
   */
  interface Run {
    /** Whether the value is needed to decide about this key; if not, the record stays. */
    boolean looksAt(byte[] key);

    /** Whether the record that {@link #looksAt} was just asked about, with this value, goes. */
    boolean drops(byte[] value);

    /**
     * The last record was seen; called by another thread, after all that this one did. Whether the
     * outcome of the compaction is in force yet is not known.
     */
    void end();
  }
}
