package io.rutile.engine.raftlog;

import io.rutile.base.error.CorruptionException;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory index of one Raft group's log entries. Each entry takes twelve bytes in two
 * primitive arrays, which form a ring buffer from {@code first} to {@code last}, so compaction
 * moves nothing.
 *
 * <p>A location has the segment ID in its upper half and the offset of the entry's bytes in its
 * lower half. {@link #MISSING} marks an entry that a later REWRITE record (see {@link LogChange})
 * must supply, which only happens during replay. The index also keeps the segments' live byte
 * counts up to date.
 *
 * <p>Only the log's writer modifies the index, but any thread may read it, so its methods are
 * synchronized.
 */
final class GroupIndex {
  static final long MISSING = 0;

  /** Adjusts a segment's count of live bytes. Called only by the writer. */
  interface LiveBytes {
    void add(long segmentId, long delta);
  }

  private static final int SLOT_BYTES = Long.BYTES + Integer.BYTES;
  private static final int INITIAL_SLOTS = 4;
  private static final int SHRINK_ABOVE_SLOTS = 64;
  private static final int MAX_ENTRIES = 1 << 28;

  final long groupId;

  private final LogRange range = new LogRange();
  private long[] locations = new long[INITIAL_SLOTS];
  private int[] lengths = new int[INITIAL_SLOTS];
  private byte @Nullable [] state;
  private long stateSegment;
  private long rangeSegment;

  GroupIndex(long groupId) {
    this.groupId = groupId;
  }

  static long location(long segmentId, int offset) {
    return segmentId << 32 | offset;
  }

  static long segmentOf(long location) {
    return location >>> 32;
  }

  static int offsetOf(long location) {
    return (int) location;
  }

  synchronized long first() {
    return range.first();
  }

  synchronized long last() {
    return range.last();
  }

  /** Estimates heap usage, assuming that the ring buffer is half full, as just after growing. */
  synchronized long heapBytes() {
    return range.isEstablished() ? 2 * (range.last() - range.first() + 1) * SLOT_BYTES : 0;
  }

  synchronized void copyRangeTo(LogRange target) {
    target.copyFrom(range);
  }

  synchronized byte @Nullable [] state() {
    return state;
  }

  synchronized void putState(byte[] newState, long segmentId) {
    state = newState;
    stateSegment = segmentId;
  }

  /** The location of an entry; {@link #MISSING} when the group does not have it. */
  synchronized long locationOf(long index) {
    return range.contains(index) ? locations[slot(index)] : MISSING;
  }

  /**
   * Fills in the locations and lengths of the entries from {@code low} on, as far as the arrays,
   * the range and {@code maxBytes} allow, but at least one. Returns their number.
   */
  synchronized int locate(long low, long maxBytes, long[] outLocations, int[] outLengths) {
    if (!range.contains(low)) {
      return 0;
    }
    int limit = (int) Math.min(outLocations.length, range.last() - low + 1);
    long bytes = 0;
    for (int i = 0; i < limit; i++) {
      int slot = slot(low + i);
      bytes += lengths[slot];
      if (i > 0 && bytes > maxBytes) {
        return i;
      }
      outLocations[i] = locations[slot];
      outLengths[i] = lengths[slot];
    }
    return limit;
  }

  /**
   * Indexes appended entries. An entry's header is in the segment at {@code frameOffset} plus its
   * offset in the buffer. A replay that starts partway through a group's history may see an append
   * below the group's first index.
   */
  synchronized void append(
      long segmentId,
      int frameOffset,
      LogChange.Entries entries,
      byte[] buffer,
      LiveBytes liveBytes) {
    long firstIndex = entries.firstIndex();
    if (!range.isEstablished()) {
      rangeSegment = segmentId;
    } else if (firstIndex < range.first()) {
      release(range.first(), range.last(), liveBytes);
      range.set(firstIndex, firstIndex - 1);
    } else {
      release(firstIndex, range.last(), liveBytes);
    }
    range.append(groupId, firstIndex, entries.count());
    reserve(range.last() - range.first() + 1, range.first(), firstIndex - 1);
    indexEntries(segmentId, frameOffset, entries, buffer, liveBytes);
  }

  synchronized void compact(long firstKept, LiveBytes liveBytes) {
    if (range.isEstablished() && firstKept > range.first()) {
      release(range.first(), Math.min(firstKept - 1, range.last()), liveBytes);
      range.compact(groupId, firstKept);
    }
  }

  synchronized void reset(long firstIndex, long segmentId, LiveBytes liveBytes) {
    release(range.first(), range.last(), liveBytes);
    range.reset(groupId, firstIndex);
    rangeSegment = segmentId;
  }

  synchronized void remove(LiveBytes liveBytes) {
    release(range.first(), range.last(), liveBytes);
    range.remove();
  }

  /**
   * Applies a REWRITE record: sets the group's range, and relocates the entries in the record.
   * Other entries keep their locations.
   */
  synchronized void rewrite(
      long segmentId,
      int frameOffset,
      RewrittenRange rewritten,
      byte[] buffer,
      LiveBytes liveBytes) {
    long keptFirst = Math.max(range.first(), rewritten.first());
    long keptLast = Math.min(range.last(), rewritten.last());
    release(range.first(), Math.min(range.last(), keptFirst - 1), liveBytes);
    release(Math.max(range.first(), keptLast + 1), range.last(), liveBytes);
    reserve(rewritten.last() - rewritten.first() + 1, keptFirst, keptLast);
    range.set(rewritten.first(), rewritten.last());
    for (long index = rewritten.first(); index <= rewritten.last(); index++) {
      if (index < keptFirst || index > keptLast) {
        locations[slot(index)] = MISSING;
      }
    }
    LogChange.Entries entries = rewritten.entries();
    release(entries.firstIndex(), entries.firstIndex() + entries.count() - 1, liveBytes);
    indexEntries(segmentId, frameOffset, entries, buffer, liveBytes);
    rangeSegment = segmentId;
  }

  /** The contents of a REWRITE record. */
  record RewrittenRange(long first, long last, LogChange.Entries entries) {}

  synchronized boolean isStateInSegment(long segmentId) {
    return state != null && stateSegment == segmentId;
  }

  synchronized boolean isRangeInSegment(long segmentId) {
    return range.isEstablished() && rangeSegment == segmentId;
  }

  /**
   * Returns the index of the first entry at or after {@code from} that is in this segment or an
   * older one, or -1 if there is none.
   */
  synchronized long firstIndexUpToSegment(long segmentId, long from) {
    for (long index = Math.max(from, range.first()); index <= range.last(); index++) {
      if (segmentOf(locations[slot(index)]) <= segmentId) {
        return index;
      }
    }
    return -1;
  }

  /**
   * Checks after replay that every entry of the range was found.
   *
   * @throws CorruptionException naming the group and the index
   */
  synchronized void requireComplete(String directory) {
    for (long index = range.first(); index <= range.last(); index++) {
      if (locations[slot(index)] == MISSING) {
        throw new CorruptionException(
            SegmentRaftLog.CORRUPTION_CODE,
            directory
                + ": group "
                + groupId
                + " has no entry "
                + index
                + " of "
                + range.first()
                + ".."
                + range.last());
      }
    }
  }

  private void indexEntries(
      long segmentId,
      int frameOffset,
      LogChange.Entries entries,
      byte[] buffer,
      LiveBytes liveBytes) {
    int offset = entries.offset();
    long bytes = 0;
    for (int i = 0; i < entries.count(); i++) {
      int slot = slot(entries.firstIndex() + i);
      int length = LogChange.entryLength(buffer, offset);
      locations[slot] = location(segmentId, frameOffset + offset + LogChange.ENTRY_HEADER_BYTES);
      lengths[slot] = length;
      bytes += length + LogChange.ENTRY_HEADER_BYTES;
      offset += LogChange.ENTRY_HEADER_BYTES + length;
    }
    liveBytes.add(segmentId, bytes);
  }

  /** Removes entries [from, to], and subtracts them from their segments' live bytes. */
  private void release(long from, long to, LiveBytes liveBytes) {
    long segmentId = MISSING;
    long bytes = 0;
    for (long index = from; index <= to; index++) {
      int slot = slot(index);
      long entrySegment = segmentOf(locations[slot]);
      if (entrySegment != segmentId) {
        if (bytes > 0) {
          liveBytes.add(segmentId, -bytes);
        }
        segmentId = entrySegment;
        bytes = 0;
      }
      if (entrySegment != MISSING) {
        bytes += lengths[slot] + LogChange.ENTRY_HEADER_BYTES;
        locations[slot] = MISSING;
      }
    }
    if (bytes > 0) {
      liveBytes.add(segmentId, -bytes);
    }
  }

  private int slot(long index) {
    return (int) (index & (locations.length - 1));
  }

  /** Makes room for that many entries, keeping those of [keptFirst, keptLast]. */
  private void reserve(long count, long keptFirst, long keptLast) {
    int slots = locations.length;
    if (count > slots) {
      if (count > MAX_ENTRIES) {
        throw new CorruptionException(
            SegmentRaftLog.CORRUPTION_CODE, "group " + groupId + " has " + count + " entries");
      }
      resize(Integer.highestOneBit((int) count - 1) << 1, keptFirst, keptLast);
    } else if (slots > SHRINK_ABOVE_SLOTS && count * 8 < slots) {
      resize(slots / 2, keptFirst, keptLast);
    }
  }

  private void resize(int slots, long keptFirst, long keptLast) {
    long[] oldLocations = locations;
    int[] oldLengths = lengths;
    int oldMask = oldLocations.length - 1;
    locations = new long[slots];
    lengths = new int[slots];
    for (long index = keptFirst; index <= keptLast; index++) {
      int old = (int) (index & oldMask);
      int slot = slot(index);
      locations[slot] = oldLocations[old];
      lengths[slot] = oldLengths[old];
    }
  }
}
