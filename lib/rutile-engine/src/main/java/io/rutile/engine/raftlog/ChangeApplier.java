package io.rutile.engine.raftlog;

import java.util.Map;
import java.util.function.LongConsumer;

/**
 * Applies the changes of a frame (one {@link LogBatch} as written to a segment file) to the Raft
 * log's in-memory index, after a write and during replay. Owned by the log writer.
 */
final class ChangeApplier implements LogChange.Visitor {
  private final Map<Long, GroupIndex> groups;
  private final GroupIndex.LiveBytes liveBytes;
  private final LongConsumer onTrim;
  private long segmentId;
  private int frameOffset;

  ChangeApplier(Map<Long, GroupIndex> groups, GroupIndex.LiveBytes liveBytes, LongConsumer onTrim) {
    this.groups = groups;
    this.liveBytes = liveBytes;
    this.onTrim = onTrim;
  }

  /** Sets the location of the frame whose changes come next. */
  void setFrameLocation(long segment, int offset) {
    segmentId = segment;
    frameOffset = offset;
  }

  @Override
  public void append(long groupId, long firstIndex, int count, byte[] buffer, int entriesOffset) {
    LogChange.Entries entries = new LogChange.Entries(firstIndex, count, entriesOffset);
    group(groupId).append(segmentId, frameOffset, entries, buffer, liveBytes);
  }

  @Override
  public void state(long groupId, byte[] state) {
    group(groupId).putState(state, segmentId);
  }

  @Override
  public void compact(long groupId, long firstKept) {
    GroupIndex group = groups.get(groupId);
    if (group != null) {
      group.compact(firstKept, liveBytes);
    }
  }

  @Override
  public void reset(long groupId, long firstIndex) {
    group(groupId).reset(firstIndex, segmentId, liveBytes);
  }

  @Override
  public void remove(long groupId) {
    GroupIndex group = groups.remove(groupId);
    if (group != null) {
      group.remove(liveBytes);
    }
  }

  @Override
  public void rewrite(
      long groupId, long first, long last, LogChange.Entries entries, byte[] buffer) {
    GroupIndex.RewrittenRange rewritten = new GroupIndex.RewrittenRange(first, last, entries);
    group(groupId).rewrite(segmentId, frameOffset, rewritten, buffer, liveBytes);
  }

  @Override
  public void trim(long firstSegmentId) {
    onTrim.accept(firstSegmentId);
  }

  private GroupIndex group(long groupId) {
    GroupIndex group =
        groups.get(groupId); // Try get first, because computeIfAbsent would lock a shared bucket.
    return group != null ? group : groups.computeIfAbsent(groupId, GroupIndex::new);
  }
}
