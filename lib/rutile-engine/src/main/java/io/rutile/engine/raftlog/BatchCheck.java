package io.rutile.engine.raftlog;

import org.agrona.collections.Long2ObjectHashMap;

/**
 * Validates a Raft log batch against its groups' index ranges before any of it is written, so that
 * a batch that would leave a gap in a group's log is rejected entirely. Owned by the log writer.
 */
public final class BatchCheck implements LogChange.Visitor {
  /** Provides each group's index range as it is before the batch. */
  public interface Ranges {
    /** Copies the group's range, if the group is known, to {@code target}. */
    void copyRange(long groupId, LogRange target);
  }

  private final Ranges initialRanges;
  private Long2ObjectHashMap<LogRange> ranges = new Long2ObjectHashMap<>();

  public BatchCheck(Ranges initialRanges) {
    this.initialRanges = initialRanges;
  }

  /** Throws if {@link LogRange} rejects any change. */
  public void check(LogBatch batch) {
    // Use a new map: clearing the old one takes time proportional to the largest batch so far.
    ranges = new Long2ObjectHashMap<>();
    batch.forEach(this);
  }

  @Override
  public void append(long groupId, long firstIndex, int count, byte[] buffer, int entriesOffset) {
    range(groupId).append(groupId, firstIndex, count);
  }

  @Override
  public void state(long groupId, byte[] state) {
    // Any state is allowed.
  }

  @Override
  public void compact(long groupId, long firstKept) {
    range(groupId).compact(groupId, firstKept);
  }

  @Override
  public void reset(long groupId, long firstIndex) {
    range(groupId).reset(groupId, firstIndex);
  }

  @Override
  public void remove(long groupId) {
    range(groupId).remove();
  }

  private LogRange range(long groupId) {
    LogRange range = ranges.get(groupId);
    if (range == null) {
      range = new LogRange();
      initialRanges.copyRange(groupId, range);
      ranges.put(groupId, range);
    }
    return range;
  }
}
