package io.rutile.engine.raftlog;

import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.RaftLogBatch;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A batch in its on-disk format: a frame header followed by the changes, which {@link LogChange}
 * describes. Entries are copied once, when they are added; sealing fills in the header.
 *
 * <p>A frame is big-endian: payload length (4), CRC32C of everything after it (4), sequence (8),
 * segment ID (8), the last durable sequence at sealing (8), payload, and zero padding to a multiple
 * of eight. The checksummed segment ID distinguishes a frame from stale data in a recycled file.
 *
 * <p>Owned by one thread.
 */
public final class LogBatch implements RaftLogBatch {
  static final int FRAME_HEADER_BYTES = 32;
  static final int CRC_OFFSET = 4;
  static final int SEQUENCE_OFFSET = 8;
  static final int SEGMENT_OFFSET = 16;
  static final int DURABLE_OFFSET = 24;
  static final int ALIGNMENT = 8;

  static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private static final int INITIAL_BYTES = FRAME_HEADER_BYTES;
  private static final int MAX_RETAINED_BYTES = 16 << 20;
  private static final int MAX_BYTES = 1 << 30;

  private final CRC32C crc = new CRC32C();
  private final EntryCompressor compressor;
  private byte[] buffer = new byte[INITIAL_BYTES];
  private int size = FRAME_HEADER_BYTES;
  private int formatVersion = Segment.PLAIN_FORMAT;

  /** A batch that compresses nothing. */
  public LogBatch() {
    this(EntryCompressor.NONE);
  }

  LogBatch(EntryCompressor compressor) {
    this.compressor = compressor;
  }

  static LogBatch of(RaftLogBatch batch) {
    if (batch instanceof LogBatch changes) {
      return changes;
    }
    throw new EngineException(
        EngineException.Kind.INVALID_ARGUMENT, "the batch belongs to a different raft log");
  }

  /** The oldest segment format that can hold this batch. */
  int formatVersion() {
    return formatVersion;
  }

  @Override
  public <E> void append(
      long groupId, long firstIndex, List<E> entries, Encoder<? super E> encoder) {
    if (entries.isEmpty()) {
      return;
    }
    begin(LogChange.APPEND, groupId, 12);
    writeLong(firstIndex);
    writeEntries(groupId, firstIndex, entries, encoder);
  }

  @Override
  public void putState(long groupId, byte[] state) {
    begin(LogChange.STATE, groupId, 4L + state.length);
    writeInt(state.length);
    writeBytes(state);
  }

  @Override
  public void compact(long groupId, long firstKeptIndex) {
    begin(LogChange.COMPACT, groupId, 8);
    writeLong(firstKeptIndex);
  }

  @Override
  public void reset(long groupId, long firstIndex) {
    begin(LogChange.RESET, groupId, 8);
    writeLong(firstIndex);
  }

  @Override
  public void remove(long groupId) {
    begin(LogChange.REMOVE, groupId, 0);
  }

  @Override
  public void addAll(RaftLogBatch other) {
    LogBatch changes = of(other);
    int length = changes.size - FRAME_HEADER_BYTES;
    reserve((long) length + ALIGNMENT);
    System.arraycopy(changes.buffer, FRAME_HEADER_BYTES, buffer, size, length);
    size += length;
    formatVersion = Math.max(formatVersion, changes.formatVersion);
  }

  /** Adds a REWRITE, which restates the group's range and moves the entries to a newer segment. */
  void rewrite(long groupId, LogRange range, long firstIndex, List<byte[]> entries) {
    begin(LogChange.REWRITE, groupId, 28);
    writeLong(range.first());
    writeLong(range.last());
    writeLong(firstIndex);
    writeEntries(groupId, firstIndex, entries, BYTES);
  }

  /** Adds a TRIM, which marks the segments below {@code firstSegmentId} as obsolete. */
  void trim(long firstSegmentId) {
    begin(LogChange.TRIM, firstSegmentId, 0);
  }

  @Override
  public boolean isEmpty() {
    return size == FRAME_HEADER_BYTES;
  }

  @Override
  public long sizeBytes() {
    return size - (long) FRAME_HEADER_BYTES;
  }

  @Override
  public void clear() {
    size = FRAME_HEADER_BYTES;
    formatVersion = Segment.PLAIN_FORMAT;
    if (buffer.length > MAX_RETAINED_BYTES) {
      buffer = new byte[INITIAL_BYTES];
    }
  }

  public void forEach(LogChange.Visitor visitor) {
    LogChange.forEach(buffer, FRAME_HEADER_BYTES, size, visitor);
  }

  /** The size of the whole frame on disk. */
  int frameBytes() {
    return frameBytes(size - FRAME_HEADER_BYTES);
  }

  static int frameBytes(int payloadBytes) {
    return (FRAME_HEADER_BYTES + payloadBytes + ALIGNMENT - 1) & -ALIGNMENT;
  }

  /** Fills in the header and padding. The frame is the first {@link #frameBytes} of the result. */
  byte[] seal(long sequence, long segmentId, long durableSequence) {
    int frameBytes = frameBytes();
    reserve(ALIGNMENT);
    Arrays.fill(buffer, size, frameBytes, (byte) 0);
    INT.set(buffer, 0, size - FRAME_HEADER_BYTES);
    LONG.set(buffer, SEQUENCE_OFFSET, sequence);
    LONG.set(buffer, SEGMENT_OFFSET, segmentId);
    LONG.set(buffer, DURABLE_OFFSET, durableSequence);
    crc.reset();
    crc.update(buffer, SEQUENCE_OFFSET, size - SEQUENCE_OFFSET);
    INT.set(buffer, CRC_OFFSET, (int) crc.getValue());
    return buffer;
  }

  /**
   * An entry's checksum. It includes the group and index, so that an intact entry read from the
   * wrong location is rejected.
   */
  static int entryCrc(CRC32C crc, long groupId, long index, byte[] bytes, int offset, int length) {
    crc.reset();
    crc.update(bytes, offset, length);
    long positionHash = groupId * 0x9E3779B97F4A7C15L + index * 0xC2B2AE3D27D4EB4FL;
    return (int) crc.getValue() ^ (int) (positionHash >>> 32) ^ (int) positionHash;
  }

  private void begin(byte tag, long groupId, long payloadBytes) {
    reserve(payloadBytes + 9);
    buffer[size++] = tag;
    writeLong(groupId);
  }

  private <E> void writeEntries(
      long groupId, long firstIndex, List<E> entries, Encoder<? super E> encoder) {
    writeInt(entries.size());
    long index = firstIndex;
    for (E entry : entries) {
      int length = encoder.size(entry);
      reserve(8L + length);
      encoder.write(entry, buffer, size + 8);
      int storedLength = compressor.compress(buffer, size + 8, length);
      if (storedLength < length) {
        formatVersion = Segment.COMPRESSED_FORMAT;
      }
      int flag = storedLength < length ? LogChange.COMPRESSED : 0;
      writeInt(storedLength | flag);
      writeInt(entryCrc(crc, groupId, index++, buffer, size + 4, storedLength) ^ flag);
      size += storedLength;
    }
  }

  private void writeInt(int value) {
    INT.set(buffer, size, value);
    size += 4;
  }

  private void writeLong(long value) {
    LONG.set(buffer, size, value);
    size += 8;
  }

  private void writeBytes(byte[] bytes) {
    System.arraycopy(bytes, 0, buffer, size, bytes.length);
    size += bytes.length;
  }

  @Override
  public void reserve(long extraBytes) {
    long needed = size + extraBytes;
    if (needed > buffer.length) {
      if (needed > MAX_BYTES) {
        throw new EngineException(
            EngineException.Kind.INVALID_ARGUMENT,
            "raft log batch of " + size + " bytes exceeds the limit of 1 GiB");
      }
      buffer =
          Arrays.copyOf(buffer, (int) Math.min(MAX_BYTES, Math.max(needed, 2L * buffer.length)));
    }
  }
}
