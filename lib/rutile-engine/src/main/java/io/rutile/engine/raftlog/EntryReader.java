package io.rutile.engine.raftlog;

import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads Raft log entries from segment files, coalescing adjacent entries into one read.
 * Thread-safe.
 *
 * <p>A purge may move entries and recycle their segment between the index lookup and the read. The
 * reader then finds the segment closed, and retries the lookup.
 */
final class EntryReader {
  /** Entries at most this far apart in a file are read together. */
  private static final int MAX_GAP_BYTES = 4 << 10;

  private static final int MAX_RUN_BYTES = 1 << 20;
  private static final int LOCATE_BATCH_SIZE = 1024;

  private final Map<Long, Segment> segments;

  EntryReader(Map<Long, Segment> segments) {
    this.segments = segments;
  }

  /** The entry, or null when the group does not have it. */
  byte @Nullable [] entry(GroupIndex group, long index) {
    EntryRun run = new EntryRun(group, index, 1);
    while (run.locate(Long.MAX_VALUE)) {
      ReadResult result = new ReadResult(1, Long.MAX_VALUE);
      run.read(segments, result);
      if (!result.entries.isEmpty()) {
        return result.entries.getFirst();
      }
    }
    return null;
  }

  /** The entries in [low, high), up to a total of {@code maxBytes} but at least one. */
  List<byte[]> entries(GroupIndex group, long low, long high, long maxBytes) {
    ReadResult result = new ReadResult(Math.clamp(high - low, 0, LOCATE_BATCH_SIZE), maxBytes);
    for (long next = low; next < high && !result.full; next = low + result.entries.size()) {
      EntryRun run = new EntryRun(group, next, (int) Math.min(high - next, LOCATE_BATCH_SIZE));
      if (!run.locate(result.remainingBytes)) {
        throw new CorruptionException(
            SegmentRaftLog.CORRUPTION_CODE,
            "raft log of group "
                + group.groupId
                + " has no entry "
                + next
                + ", it has "
                + group.first()
                + ".."
                + group.last());
      }
      if (result.mayFit(run.lengths[0])) {
        run.read(segments, result);
      }
    }
    return result.entries;
  }

  /** The entries read so far, bounded by their uncompressed size. */
  private static final class ReadResult {
    final List<byte[]> entries;
    long remainingBytes;
    boolean full;

    ReadResult(int expected, long maxBytes) {
      this.entries = new ArrayList<>(expected);
      this.remainingBytes = maxBytes;
    }

    /** Whether there is room for that many bytes. Once this is false, the result is complete. */
    boolean mayFit(int bytes) {
      full |= !entries.isEmpty() && bytes > remainingBytes;
      return !full;
    }

    void offer(byte[] entry) {
      if (mayFit(entry.length)) {
        entries.add(entry);
        remainingBytes -= entry.length;
        full = remainingBytes <= 0;
      }
    }
  }

  /** Consecutive entries of one group. */
  private static final class EntryRun {
    private final GroupIndex group;
    private final long first;
    private final long[] locations;
    private final int[] lengths;
    private int count;

    EntryRun(GroupIndex group, long first, int maxEntries) {
      this.group = group;
      this.first = first;
      this.locations = new long[maxEntries];
      this.lengths = new int[maxEntries];
    }

    /** Looks up the entries in the index. Returns false if the group lacks the first entry. */
    boolean locate(long maxBytes) {
      count = group.locate(first, maxBytes, locations, lengths);
      return count > 0;
    }

    /**
     * Reads as many entries as one file read covers, and adds them to the result. Adds nothing if a
     * purge has moved them, in which case they must be located again.
     */
    void read(Map<Long, Segment> segments, ReadResult result) {
      Segment segment = segments.get(GroupIndex.segmentOf(locations[0]));
      int slot = segment == null ? -1 : segment.gate.tryEnter();
      if (segment == null || slot < 0) {
        requireMoved();
        return;
      }
      try {
        int coalesced = coalescedCount();
        long start = GroupIndex.offsetOf(locations[0]) - (long) LogChange.ENTRY_HEADER_BYTES;
        long end = GroupIndex.offsetOf(locations[coalesced - 1]) + (long) lengths[coalesced - 1];
        byte[] bytes = new byte[(int) (end - start)];
        try {
          segment.file().read(bytes, start);
        } catch (IOException e) {
          throw new EngineException(
              EngineException.Kind.IO, segment.path + " at offset " + start + ": " + e, e);
        }
        CRC32C crc = new CRC32C();
        for (int i = 0; i < coalesced && !result.full; i++) {
          result.offer(verifyEntry(segment, crc, bytes, start, i));
        }
      } finally {
        segment.gate.exit(slot);
      }
    }

    /** How many leading entries are in the same file and close enough for one read. */
    private int coalescedCount() {
      long segmentId = GroupIndex.segmentOf(locations[0]);
      long start = GroupIndex.offsetOf(locations[0]);
      int coalesced = 1;
      while (coalesced < count) {
        long previousEnd =
            GroupIndex.offsetOf(locations[coalesced - 1]) + (long) lengths[coalesced - 1];
        long offset = GroupIndex.offsetOf(locations[coalesced]);
        if (GroupIndex.segmentOf(locations[coalesced]) != segmentId
            || offset < previousEnd
            || offset - previousEnd > MAX_GAP_BYTES
            || offset + lengths[coalesced] - start > MAX_RUN_BYTES) {
          break;
        }
        coalesced++;
      }
      return coalesced;
    }

    private byte[] verifyEntry(Segment segment, CRC32C crc, byte[] bytes, long start, int i) {
      int header = (int) (GroupIndex.offsetOf(locations[i]) - start) - LogChange.ENTRY_HEADER_BYTES;
      int storedCrc =
          (int) LogBatch.INT.get(bytes, header + 4) ^ LogChange.entryFlag(bytes, header);
      int length = lengths[i];
      if (LogChange.entryLength(bytes, header) != length
          || LogBatch.entryCrc(
                  crc,
                  group.groupId,
                  first + i,
                  bytes,
                  header + LogChange.ENTRY_HEADER_BYTES,
                  length)
              != storedCrc) {
        throw Segment.corrupt(
            segment.path,
            start + header,
            "entry " + (first + i) + " of group " + group.groupId + " is corrupt");
      }
      return LogChange.entryBytes(bytes, header);
    }

    private void requireMoved() {
      if (group.locationOf(first) == locations[0]) {
        throw new CorruptionException(
            SegmentRaftLog.CORRUPTION_CODE,
            "raft log of group "
                + group.groupId
                + ": segment "
                + GroupIndex.segmentOf(locations[0])
                + " of entry "
                + first
                + " is missing");
      }
    }
  }
}
