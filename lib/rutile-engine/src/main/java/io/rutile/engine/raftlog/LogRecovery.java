package io.rutile.engine.raftlog;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.file.MarkFile;
import io.rutile.base.text.Texts;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays a Raft log's segments at startup.
 *
 * <p>Each written batch is a frame with a sequence number. The numbers are consecutive across all
 * segments, so a lost frame or file is detected. A closed segment's frames must reach the sequence
 * at which the next segment begins.
 *
 * <p>In the last segment, the first invalid frame is treated as a torn tail, unless it is known to
 * have been synced, and so may have been acknowledged. Either of two things proves that it was
 * synced: the directory's {@link MarkFile}, or a later intact frame, since each frame records the
 * sequence that was durable when it was written. Recovery then fails, as it does when a frame has a
 * valid checksum but invalid contents. A torn tail is truncated with a warning, and unacknowledged
 * frames beyond it are erased so that they cannot reappear.
 *
 * <p>Used once, by the thread that opens the log.
 */
final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  private final Map<Long, GroupIndex> groups = new TreeMap<>();
  private final Map<Long, Segment> segments = new TreeMap<>();
  private final ChangeApplier applier = new ChangeApplier(groups, this::addLiveBytes, this::onTrim);
  private final SegmentDirectory directory;
  private long lastSequence;
  private long minNeededSegmentId;

  LogRecovery(SegmentDirectory directory) {
    this.directory = directory;
  }

  Map<Long, GroupIndex> groups() {
    return groups;
  }

  /** The sequence of the last intact frame. */
  long lastSequence() {
    return lastSequence;
  }

  long minNeededSegmentId() {
    return minNeededSegmentId;
  }

  /** Replays all segments, and sets each one's end position and live bytes. */
  void replay(List<Segment> opened) throws IOException {
    if (opened.isEmpty()) {
      requireSyncedFrames(directory.path() + " has no segment");
      return;
    }
    Segment first = opened.getFirst();
    lastSequence = first.firstSequence - 1;
    Segment previous = null;
    for (Segment segment : opened) {
      if (previous != null) {
        requireConsecutive(previous, segment);
      }
      segments.put(segment.id, segment);
      minNeededSegmentId = Math.max(minNeededSegmentId, segment.minNeededSegmentId);
      replay(segment, segment == opened.getLast());
      previous = segment;
    }
    if (first.id > minNeededSegmentId) {
      throw new CorruptionException(
          SegmentRaftLog.CORRUPTION_CODE,
          directory.path()
              + ": segment "
              + SegmentDirectory.segmentName(minNeededSegmentId)
              + " is missing");
    }
    for (GroupIndex group : groups.values()) {
      group.requireComplete(directory.path().toString());
    }
  }

  private void requireConsecutive(Segment previous, Segment segment) {
    if (segment.id != previous.id + 1) {
      throw new CorruptionException(
          SegmentRaftLog.CORRUPTION_CODE,
          directory.path()
              + ": segment "
              + SegmentDirectory.segmentName(previous.id + 1)
              + " is missing");
    }
    if (segment.firstSequence != lastSequence + 1) {
      throw Segment.corrupt(
          previous.path,
          previous.position(),
          "frame "
              + (lastSequence + 1)
              + " is missing or corrupt; the next segment begins with "
              + segment.firstSequence);
    }
  }

  private void replay(Segment segment, boolean isLast) throws IOException {
    FrameReader reader = new FrameReader(segment);
    long offset = Segment.HEADER_BYTES;
    while (true) {
      FrameReader.Frame frame = reader.readFrame(offset);
      if (frame == null) {
        break;
      }
      if (frame.sequence() != lastSequence + 1) {
        throw Segment.corrupt(
            segment.path,
            offset,
            "found frame " + frame.sequence() + ", expected frame " + (lastSequence + 1));
      }
      apply(segment, frame);
      lastSequence = frame.sequence();
      offset = frame.end();
    }
    segment.resumeAt(offset);
    if (isLast) {
      truncateTail(segment, reader, offset);
    }
  }

  private void truncateTail(Segment segment, FrameReader reader, long end) throws IOException {
    long eraseTo = 0;
    for (FrameReader.Frame laterFrame = reader.firstAfter(end);
        laterFrame != null;
        laterFrame = reader.firstAfter(laterFrame.offset())) {
      if (laterFrame.durableSequence() > lastSequence) {
        throw Segment.corrupt(
            segment.path,
            end,
            "frame "
                + (lastSequence + 1)
                + " is corrupt, but frame "
                + laterFrame.sequence()
                + " at offset "
                + laterFrame.offset()
                + " was written after it was synced");
      }
      eraseTo = laterFrame.end();
    }
    requireSyncedFrames(segment.path + " at offset " + end);
    if (eraseTo > 0) {
      segment.zero(end, eraseTo);
    }
    if (eraseTo > 0 || hasTornFrame(segment, end)) {
      LOG.atWarn()
          .addKeyValue("path", segment.path)
          .addKeyValue("offset", end)
          .addKeyValue("last_sequence", lastSequence)
          .log("truncated an incomplete write at the end of the Raft log");
    }
    segment.force();
  }

  private void requireSyncedFrames(String location) throws IOException {
    MarkFile mark = directory.syncedMark();
    long synced = mark.read().map(numbers -> numbers[0]).orElse(0L);
    if (synced > lastSequence) {
      throw new CorruptionException(
          SegmentRaftLog.CORRUPTION_CODE,
          Texts.format(
              "%s: the Raft log ends at frame %d, but frame %d was synced, so its end is corrupt or"
                  + " missing. %s",
              location, lastSequence, synced, mark.overrideHint()));
    }
  }

  /** Whether a partially written frame of this segment begins at {@code offset}. */
  private static boolean hasTornFrame(Segment segment, long offset) throws IOException {
    if (offset + LogBatch.FRAME_HEADER_BYTES > segment.file().size()) {
      return false;
    }
    byte[] header = new byte[LogBatch.FRAME_HEADER_BYTES];
    segment.file().read(header, offset);
    return (long) LogBatch.LONG.get(header, LogBatch.SEGMENT_OFFSET) == segment.id;
  }

  private void apply(Segment segment, FrameReader.Frame frame) {
    applier.setFrameLocation(segment.id, (int) frame.offset());
    try {
      LogChange.forEach(frame.bytes(), LogBatch.FRAME_HEADER_BYTES, frame.payloadEnd(), applier);
    } catch (EngineException | IndexOutOfBoundsException | IllegalStateException e) {
      throw new CorruptionException(
          SegmentRaftLog.CORRUPTION_CODE,
          segment.path + " at offset " + frame.offset() + ": " + e.getMessage(),
          e);
    }
  }

  private void onTrim(long segmentId) {
    minNeededSegmentId = Math.max(minNeededSegmentId, segmentId);
  }

  private void addLiveBytes(long segmentId, long delta) {
    Segment segment = segments.get(segmentId);
    if (segment != null) {
      segment.addLiveBytes(delta);
    }
  }
}
