package io.rutile.engine.api;

import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The shared log of all Raft groups on a store. A batch that spans many groups takes one write and
 * one fsync. Entries are opaque bytes addressed by (group, index). Each group also has one small
 * state record, which includes its hard state.
 *
 * <p>Reads are safe from any thread; {@link #write} is called by one thread at a time, the log
 * writer.
 *
 * <p>Invariant: a group's entries are contiguous, {@code firstIndex..lastIndex}. Appending at or
 * below {@code lastIndex} replaces the tail from that index. A batch that would violate this (a
 * gap, an append below {@code firstIndex}, a compaction beyond {@code lastIndex + 1}) is rejected
 * entirely with {@link EngineException} of kind INVALID_ARGUMENT. The first append to a new group
 * that has not been reset may begin at any index.
 *
 * <p>A write to a full disk throws {@link EngineException} of kind NO_SPACE; nothing of the batch
 * is then visible, and the log stays usable. Any other failed write, or any failed fsync, leaves
 * the disk's contents unknown, so every later read or write throws.
 */
public interface RaftLog extends AutoCloseable {
  /**
   * Index of the first entry kept; {@code lastIndex + 1} when the group has none; 1 for an unknown
   * group.
   */
  long firstIndex(long groupId);

  /** Index of the last entry, 0 for an unknown group. */
  long lastIndex(long groupId);

  /** The entry's bytes, or null when it was compacted or never written. */
  byte @Nullable [] entry(long groupId, long index);

  /**
   * Returns the entries in [low, high), up to a total of {@code maxBytes} but at least one.
   *
   * @throws io.rutile.base.error.CorruptionException if an entry in the group's range is missing or
   *     corrupt
   */
  List<byte[]> entries(long groupId, long low, long high, long maxBytes);

  byte @Nullable [] state(long groupId);

  /** Calls the consumer with the ID of every group, in ascending order. */
  void forEachGroup(LongConsumer consumer);

  RaftLogBatch newBatch();

  /**
   * Appends the batch; with {@code sync} it and everything before it is on disk when this returns.
   * The batch is empty afterwards, unless this throws.
   */
  void write(RaftLogBatch batch, boolean sync);

  /** Bytes on disk that still hold live entries or have not been reclaimed. */
  long usedBytes();

  /**
   * Reclaims segments without live data. Any thread may call it, concurrently with writes. Groups
   * whose old entries pin many segments, or take too much heap, are reported to {@code
   * onLaggingGroup}, which should make them compact their logs.
   */
  default void purge(LongConsumer onLaggingGroup) {
    purge(Long.MAX_VALUE, onLaggingGroup);
  }

  /**
   * Like {@link #purge(LongConsumer)}, for a disk that is low on space.
   *
   * @param maxBytes the target size of the log, if lower than the configured one
   */
  void purge(long maxBytes, LongConsumer onLaggingGroup);

  @Override
  void close();
}
