package io.rutile.engine.raftlog;

import io.rutile.base.file.GradualDelete;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Frees Raft log segments, oldest first. Live data in the oldest segment is rewritten to the end of
 * the log. Group states and index ranges are always rewritten, since they are small; entries are
 * rewritten if there are few.
 *
 * <p>Every region keeps its last few entries, so waiting for a segment to empty would let one idle
 * region pin the whole log. A segment with many live entries is rewritten only if most of the log
 * is garbage, or if the log is far above its purge threshold and half garbage, so that a purge
 * writes less than it frees. Otherwise the groups with the oldest entries are asked to compact
 * their logs. A purge ignores the segments that it has written itself, so it terminates.
 *
 * <p>Every entry also takes heap in its group's index. If the indexes grow too large, the groups
 * with the most entries are asked to compact too.
 *
 * <p>Entries are rewritten in chunks, and the log's lock is released between them, so that writers
 * wait for at most one small write. Chunks are not synced: the TRIM record that retires the segment
 * is synced after all of them, before the file is removed.
 */
final class LogPurger {
  /**
   * A segment's live entries are rewritten, without waiting for log compaction, if they fill at
   * most 1/8 of it.
   */
  private static final int REWRITE_DIVISOR = 8;

  private static final int CHUNK_BYTES = 256 << 10;
  private static final int CHUNK_ENTRIES = 1024;

  private final SegmentRaftLog log;
  private final RaftLogConfig config;
  private final long maxIndexBytes;
  private final ReentrantLock purgeLock = new ReentrantLock();

  LogPurger(SegmentRaftLog log, RaftLogConfig config, long maxIndexBytes) {
    this.log = log;
    this.config = config;
    this.maxIndexBytes = maxIndexBytes;
  }

  /** Frees as much as possible. Returns immediately if another purge is running. */
  void purge(long maxBytes, LongConsumer onLaggingGroup) {
    if (!purgeLock.tryLock()) {
      return;
    }
    try {
      long threshold =
          Math.clamp(maxBytes, config.targetFileSizeBytes(), config.purgeThresholdBytes());
      delete(callLocked(log.directory()::takeSurplus));
      long endSegmentId = callLocked(() -> log.activeSegment().id);
      Segment oldest = callLocked(() -> nextSegmentToFree(endSegmentId, threshold));
      while (oldest != null) {
        rewriteLiveData(oldest);
        Segment emptied = oldest;
        delete(callLocked(() -> log.dropOldest(emptied)));
        oldest = callLocked(() -> nextSegmentToFree(endSegmentId, threshold));
      }
      while (log.directory().recycledCount() > 0 && bytesWithRecycled() > maxBytes) {
        delete(callLocked(log.directory()::takeRecycled));
      }
      reportLaggingGroups(callLocked(() -> lastExcessSegmentId(threshold)), onLaggingGroup);
    } finally {
      purgeLock.unlock();
    }
  }

  private long bytesWithRecycled() {
    return log.totalSegmentBytes() + log.directory().recycledCount() * config.targetFileSizeBytes();
  }

  private <T extends @Nullable Object> T callLocked(Supplier<T> action) {
    log.writeLock().lock();
    try {
      log.requireUsable();
      return action.get();
    } finally {
      log.writeLock().unlock();
    }
  }

  /** Called without the log's lock, so that writers are not blocked. */
  private static void delete(@Nullable Path retired) {
    if (retired == null) {
      return;
    }
    try {
      GradualDelete.delete(retired);
    } catch (IOException e) {
      throw SegmentRaftLog.toEngineException(retired + ": failed to delete", e);
    }
  }

  /** The oldest segment, if it is before {@code endSegmentId} and worth emptying. */
  private @Nullable Segment nextSegmentToFree(long endSegmentId, long threshold) {
    Segment oldest = log.oldestClosed();
    if (oldest == null || oldest.id >= endSegmentId) {
      return null;
    }
    long liveBytes = oldest.liveBytes();
    long usedBytes = log.totalSegmentBytes();
    // Normally skip the newest closed segment: most of its live entries will soon be truncated.
    boolean oldEnough = oldest.id + 1 < endSegmentId || usedBytes > threshold;
    boolean worthwhile =
        liveBytes == 0
            || oldEnough && liveBytes <= config.targetFileSizeBytes() / REWRITE_DIVISOR
            || oldEnough && log.liveBytesLocked() <= usedBytes / REWRITE_DIVISOR
            || usedBytes > 2 * threshold && log.liveBytesLocked() <= usedBytes / 2;
    return worthwhile ? oldest : null;
  }

  /** The ID of the last segment that must be freed to get below the threshold; 0 for none. */
  private long lastExcessSegmentId(long threshold) {
    long excessBytes = log.totalSegmentBytes() - threshold;
    long last = 0;
    for (Segment segment : log.closedSegments()) {
      if (excessBytes <= 0) {
        break;
      }
      excessBytes -= segment.position();
      last = segment.id;
    }
    return last;
  }

  private void reportLaggingGroups(long lastExcessSegmentId, LongConsumer onLaggingGroup) {
    LongSummaryStatistics indexSizes =
        log.groups().values().stream().mapToLong(GroupIndex::heapBytes).summaryStatistics();
    if (lastExcessSegmentId == 0 && indexSizes.getSum() <= maxIndexBytes) {
      return;
    }
    for (GroupIndex group : log.groups().values()) {
      if ((lastExcessSegmentId > 0 && group.firstIndexUpToSegment(lastExcessSegmentId, 0) >= 0)
          || (indexSizes.getSum() > maxIndexBytes
              && group.heapBytes() >= indexSizes.getAverage())) {
        onLaggingGroup.accept(group.groupId);
      }
    }
  }

  private void rewriteLiveData(Segment oldest) {
    LogBatch chunk = log.newBatch();
    for (GroupIndex group : log.groups().values()) {
      boolean hasMore = true;
      while (hasMore) {
        log.writeLock().lock();
        try {
          log.requireUsable();
          hasMore = rewriteChunk(group, oldest, chunk);
        } finally {
          log.writeLock().unlock();
        }
      }
    }
  }

  /** Rewrites one chunk of a group's live data in the segment. Returns whether more remains. */
  private boolean rewriteChunk(GroupIndex group, Segment oldest, LogBatch chunk) {
    if (log.groups().get(group.groupId) != group) {
      return false;
    }
    if (group.isStateInSegment(oldest.id)) {
      byte[] state = group.state();
      if (state != null) {
        chunk.putState(group.groupId, state);
      }
    }
    LogRange range = new LogRange();
    group.copyRangeTo(range);
    long from = group.firstIndexUpToSegment(oldest.id, range.first());
    if (from >= 0) {
      long to = from + 1;
      while (to - from < CHUNK_ENTRIES && GroupIndex.segmentOf(group.locationOf(to)) == oldest.id) {
        to++;
      }
      chunk.rewrite(group.groupId, range, from, log.reader().entries(group, from, to, CHUNK_BYTES));
    } else if (group.isRangeInSegment(oldest.id)) {
      chunk.rewrite(group.groupId, range, range.first(), List.of());
    }
    if (!chunk.isEmpty()) {
      log.commit(chunk, false);
      chunk.clear();
    }
    return group.firstIndexUpToSegment(oldest.id, 0) >= 0;
  }
}
