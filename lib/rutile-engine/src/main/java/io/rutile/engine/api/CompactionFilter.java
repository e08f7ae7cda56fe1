package io.rutile.engine.api;

import org.jspecify.annotations.Nullable;

/**
 * Decides which records of a CF to drop during compaction. It runs on the engine's background
 * threads, which must not stall: a filter may read the engine, but must not write to it or wait for
 * a thread that does. A dropped record also disappears from existing snapshots.
 */
@FunctionalInterface
public interface CompactionFilter {
  /** Starts filtering one compaction. Returns null to keep all of its records. */
  @Nullable Run begin();

  /**
   * Filters one compaction or subcompaction. It sees the newest value of each input key, in key
   * order. Other files may hold more MVCC versions of a row, and a record that it sees may already
   * be deleted by a tombstone. Owned by the compaction thread. If a method throws, the record is
   * kept.
   */
  interface Run {
    /** Whether the record's value must be examined. If not, the record is kept. */
    boolean needsValue(byte[] key);

    /** Whether to drop the record that was just passed to {@link #needsValue}, given its value. */
    boolean shouldDrop(byte[] value);

    /**
     * Called after the last record, on another thread but ordered after all earlier calls. The
     * compaction's output may or may not be installed yet.
     */
    void end();
  }
}
