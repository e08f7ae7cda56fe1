package io.rutile.engine.raftlog;

import java.io.IOException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames (written {@link LogBatch}es) of one Raft log segment in order, through a buffer
 * of {@value #WINDOW_BYTES} bytes. Owned by one thread.
 */
final class FrameReader {
  private static final int WINDOW_BYTES = 1 << 20;

  /**
   * A valid frame.
   *
   * @param offset the frame's position in the file
   * @param bytes header, payload and padding
   * @param payloadEnd the end of the payload in {@code bytes}
   */
  record Frame(long offset, byte[] bytes, int payloadEnd) {
    long sequence() {
      return (long) LogBatch.LONG.get(bytes, LogBatch.SEQUENCE_OFFSET);
    }

    long durableSequence() {
      return (long) LogBatch.LONG.get(bytes, LogBatch.DURABLE_OFFSET);
    }

    long end() {
      return offset + bytes.length;
    }
  }

  private final Segment segment;
  private final long fileBytes;
  private final CRC32C crc = new CRC32C();
  private byte[] window = new byte[0];
  private long windowStart;

  FrameReader(Segment segment) throws IOException {
    this.segment = segment;
    this.fileBytes = segment.file().size();
  }

  /** The frame at {@code offset}; null unless it is intact and belongs to this segment. */
  @Nullable Frame readFrame(long offset) throws IOException {
    if (offset + LogBatch.FRAME_HEADER_BYTES > fileBytes) {
      return null;
    }
    load(offset, LogBatch.FRAME_HEADER_BYTES);
    int header = (int) (offset - windowStart);
    if ((long) LogBatch.LONG.get(window, header + LogBatch.SEGMENT_OFFSET) != segment.id) {
      return null;
    }
    int payloadBytes = (int) LogBatch.INT.get(window, header);
    long maxPayloadBytes = fileBytes - offset - LogBatch.FRAME_HEADER_BYTES;
    if (payloadBytes <= 0 || payloadBytes > maxPayloadBytes) {
      return null;
    }
    int frameBytes = (int) Math.min(LogBatch.frameBytes(payloadBytes), fileBytes - offset);
    load(offset, frameBytes);
    header = (int) (offset - windowStart);
    int storedCrc = (int) LogBatch.INT.get(window, header + LogBatch.CRC_OFFSET);
    int payloadEnd = LogBatch.FRAME_HEADER_BYTES + payloadBytes;
    crc.reset();
    crc.update(window, header + LogBatch.SEQUENCE_OFFSET, payloadEnd - LogBatch.SEQUENCE_OFFSET);
    if ((int) crc.getValue() != storedCrc) {
      return null;
    }
    byte[] bytes = new byte[LogBatch.frameBytes(payloadBytes)];
    System.arraycopy(window, header, bytes, 0, frameBytes);
    return new Frame(offset, bytes, payloadEnd);
  }

  /** The first intact frame of this segment that begins after {@code offset}. */
  @Nullable Frame firstAfter(long offset) throws IOException {
    for (long position = offset + LogBatch.ALIGNMENT;
        position + LogBatch.FRAME_HEADER_BYTES <= fileBytes;
        position += LogBatch.ALIGNMENT) {
      Frame frame = readFrame(position);
      if (frame != null) {
        return frame;
      }
    }
    return null;
  }

  private void load(long offset, int length) throws IOException {
    if (offset >= windowStart && offset + length <= windowStart + window.length) {
      return;
    }
    int windowBytes = (int) Math.min(fileBytes - offset, Math.max(length, WINDOW_BYTES));
    if (window.length != windowBytes) {
      window = new byte[windowBytes];
    }
    segment.file().read(window, offset);
    windowStart = offset;
  }
}
