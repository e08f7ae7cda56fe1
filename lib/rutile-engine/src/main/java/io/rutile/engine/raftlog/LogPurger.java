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
 * Frees segments, oldest first. Live data in the oldest segment is rewritten to the end of the log:
 * states and ranges always, since they are small, and entries if there are few.
 *
 * <p>Every region keeps its last few entries, so waiting for a segment to empty would let one idle
 * region pin the whole log. Many entries are rewritten only if most of the log is dead, or if it is
 * far above its threshold and half dead, so that a pass writes less than it frees. Otherwise the
 * groups with the oldest entries are asked to compact. A pass ignores the segments that it has
 * written itself, so it terminates.
 *
 * <p>Every entry also takes heap in its group's index. If there are too many, the groups with the
 * most are asked to compact too.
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
  private static final int MOVABLE_SHARE = 8;

  private static final int CHUNK_BYTES = 256 << 10;
  private static final int CHUNK_ENTRIES = 1024;

  private final SegmentRaftLog log;
  private final RaftLogConfig config;
  private final long indexBytesMax;
  private final ReentrantLock purging = new ReentrantLock();

  LogPurger(SegmentRaftLog log, RaftLogConfig config, long indexBytesMax) {
    this.log = log;
    this.config = config;
    this.indexBytesMax = indexBytesMax;
  }

  /** Frees as much as possible. Returns immediately if another purge is running. */
  void purge(long maxBytes, LongConsumer laggard) {
    if (!purging.tryLock()) {
      return;
    }
    try {
      long threshold =
          Math.clamp(maxBytes, config.targetFileSizeBytes(), config.purgeThresholdBytes());
      delete(locked(log.directory()::takeSurplus));
      long end = locked(() -> log.activeSegment().id);
      Segment oldest = locked(() -> freeable(end, threshold));
      while (oldest != null) {
        rewriteLiveData(oldest);
        Segment emptied = oldest;
        delete(locked(() -> log.dropOldest(emptied)));
        oldest = locked(() -> freeable(end, threshold));
      }
      while (log.directory().recycledCount() > 0 && bytesWithRecycled() > maxBytes) {
        delete(locked(log.directory()::takeRecycled));
      }
      reportLaggards(locked(() -> lastSurplus(threshold)), laggard);
    } finally {
      purging.unlock();
    }
  }

  private long bytesWithRecycled() {
    return log.sumPositions() + log.directory().recycledCount() * config.targetFileSizeBytes();
  }

  private <T extends @Nullable Object> T locked(Supplier<T> action) {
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
      throw SegmentRaftLog.translated(retired + ": failed to delete", e);
    }
  }

  /** The oldest segment, if it is before {@code end} and worth emptying. */
  private @Nullable Segment freeable(long end, long threshold) {
    Segment oldest = log.oldestClosed();
    if (oldest == null || oldest.id >= end) {
      return null;
    }
    long live = oldest.liveBytes();
    long used = log.sumPositions();
    // Normally leave the newest closed segment alone: most of its live entries are about to be
    // truncated.
    boolean settled = oldest.id + 1 < end || used > threshold;
    boolean worthwhile =
        live == 0
            || settled && live <= config.targetFileSizeBytes() / MOVABLE_SHARE
            || settled && log.liveBytesLocked() <= used / MOVABLE_SHARE
            || used > 2 * threshold && log.liveBytesLocked() <= used / 2;
    return worthwhile ? oldest : null;
  }

  /** The ID of the last segment that must be freed to get below the threshold; 0 for none. */
  private long lastSurplus(long threshold) {
    long surplus = log.sumPositions() - threshold;
    long last = 0;
    for (Segment segment : log.closedSegments()) {
      if (surplus <= 0) {
        break;
      }
      surplus -= segment.position();
      last = segment.id;
    }
    return last;
  }

  private void reportLaggards(long lastSurplus, LongConsumer laggard) {
    LongSummaryStatistics indexes =
        log.groups().values().stream().mapToLong(GroupIndex::heapBytes).summaryStatistics();
    if (lastSurplus == 0 && indexes.getSum() <= indexBytesMax) {
      return;
    }
    for (GroupIndex group : log.groups().values()) {
      if ((lastSurplus > 0 && group.firstUpTo(lastSurplus, 0) >= 0)
          || (indexes.getSum() > indexBytesMax && group.heapBytes() >= indexes.getAverage())) {
        laggard.accept(group.groupId);
      }
    }
  }

  private void rewriteLiveData(Segment oldest) {
    LogBatch chunk = log.newBatch();
    for (GroupIndex group : log.groups().values()) {
      boolean more = true;
      while (more) {
        log.writeLock().lock();
        try {
          log.requireUsable();
          more = rewriteChunk(group, oldest, chunk);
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
    if (group.stateIsIn(oldest.id)) {
      byte[] state = group.state();
      if (state != null) {
        chunk.putState(group.groupId, state);
      }
    }
    LogRange range = new LogRange();
    group.copyRangeTo(range);
    long from = group.firstUpTo(oldest.id, range.first());
    if (from >= 0) {
      long to = from + 1;
      while (to - from < CHUNK_ENTRIES && GroupIndex.segmentOf(group.locationOf(to)) == oldest.id) {
        to++;
      }
      chunk.rewrite(group.groupId, range, from, log.reader().entries(group, from, to, CHUNK_BYTES));
    } else if (group.rangeIsIn(oldest.id)) {
      chunk.rewrite(group.groupId, range, range.first(), List.of());
    }
    if (!chunk.isEmpty()) {
      log.commit(chunk, false);
      chunk.clear();
    }
    return group.firstUpTo(oldest.id, 0) >= 0;
  }
}
