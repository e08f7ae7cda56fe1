package io.rutile.engine.raftlog;

import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.handle.UseGate;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * One file of the Raft log: a header of {@value #HEADER_BYTES} bytes, followed by frames, each of
 * which holds one {@link LogBatch}.
 *
 * <p>The header is big-endian: magic (8), format version (4), CRC32C of the rest (4), segment ID
 * (8), the sequence of its first frame (8), and the lowest segment ID still needed when it was
 * created (8). It is synced before the file is renamed to a segment's name.
 *
 * <p>A new file is preallocated with {@value #GROWTH_BYTES} zero bytes at a time, so that most
 * syncs change no metadata and need no file system journal commit. A recycled file already has its
 * blocks. Large frames extend the file without preallocation, which would double the bytes written
 * to save a relatively small cost.
 *
 * <p>Only the writer appends. Any thread may read while it has entered {@link #gate}, which keeps
 * the file from being recycled.
 */
final class Segment {
  static final int HEADER_BYTES = 64;

  /** Format 1, which every release reads. */
  static final int PLAIN_FORMAT = 1;

  /** Format 2, whose entries may be compressed. */
  static final int COMPRESSED_FORMAT = 2;

  private static final long MAGIC = 0x527574696C654C67L;
  private static final int GROWTH_BYTES = 1 << 20;
  private static final int LARGE_FRAME_BYTES = 32 << 10;
  private static final int STAGING_BYTES = 256 << 10;
  private static final int PAGE_BYTES = 4 << 10;
  private static final int GATE_STRIPES = 4;

  /**
   * The source for zero-filling. It is only one page long: a larger write makes Linux cache a large
   * folio, and every later append then dirties and syncs the whole folio.
   */
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(PAGE_BYTES).asReadOnlyBuffer();

  final long id;
  final int formatVersion;
  final Path path;
  final long firstSequence;
  final long minNeededSegmentId;
  final UseGate gate;

  private final SegmentFile file;
  private final long targetBytes;
  private volatile long position;
  private long allocated;
  private long liveBytes;

  Segment(Path path, SegmentFile file, Header header, long targetBytes) throws IOException {
    this.id = header.id;
    this.formatVersion = header.formatVersion;
    this.path = path;
    this.file = file;
    this.firstSequence = header.firstSequence;
    this.minNeededSegmentId = header.minNeededSegmentId;
    this.gate = new UseGate(path.toString(), GATE_STRIPES);
    this.targetBytes = targetBytes;
    this.position = HEADER_BYTES;
    this.allocated = file.size();
  }

  /** The segment header. */
  record Header(int formatVersion, long id, long firstSequence, long minNeededSegmentId) {
    ByteBuffer encode() {
      byte[] bytes = new byte[HEADER_BYTES];
      ByteBuffer out = ByteBuffer.wrap(bytes);
      out.putLong(MAGIC).putInt(formatVersion).putInt(0);
      out.putLong(id).putLong(firstSequence).putLong(minNeededSegmentId);
      out.putInt(12, crc(bytes));
      return out.clear();
    }

    static Header decode(Path path, byte[] bytes) {
      ByteBuffer in = ByteBuffer.wrap(bytes);
      if (in.getLong() != MAGIC) {
        throw corrupt(path, 0, "not a raft log segment");
      }
      int version = in.getInt();
      if (in.getInt() != crc(bytes)) {
        throw corrupt(path, 0, "header checksum mismatch");
      }
      if (version < PLAIN_FORMAT || version > COMPRESSED_FORMAT) {
        throw new EngineException(
            EngineException.Kind.INVALID_ARGUMENT,
            path + ": unsupported format version " + version + ", written by a later release");
      }
      return new Header(version, in.getLong(), in.getLong(), in.getLong());
    }

    private static int crc(byte[] bytes) {
      CRC32C crc = new CRC32C();
      crc.update(bytes, 0, 12);
      crc.update(bytes, 16, HEADER_BYTES - 16);
      return (int) crc.getValue();
    }
  }

  static CorruptionException corrupt(Path path, long offset, String reason) {
    return new CorruptionException(
        SegmentRaftLog.CORRUPTION_CODE, path + " at offset " + offset + ": " + reason);
  }

  /** Allocates the direct buffer through which frames are written; one per log. */
  static ByteBuffer newStagingBuffer() {
    return ByteBuffer.allocateDirect(STAGING_BYTES);
  }

  SegmentFile file() {
    return file;
  }

  /** The offset of the next frame. */
  long position() {
    return position;
  }

  /** Sets the write position to the end of the replayed frames. */
  void resumeAt(long end) {
    position = end;
  }

  boolean hasRoomFor(int frameBytes) {
    return position == HEADER_BYTES || position + frameBytes <= targetBytes;
  }

  long liveBytes() {
    return liveBytes;
  }

  void addLiveBytes(long delta) {
    liveBytes += delta;
  }

  /** Appends a frame. If this fails on a full disk, the file holds no complete new frame. */
  void append(byte[] frame, int length, ByteBuffer staging) throws IOException {
    int written = 0;
    while (written < length) {
      int chunkBytes = Math.min(length - written, staging.capacity());
      staging.clear().put(frame, written, chunkBytes);
      if (written + chunkBytes == length && !file.isEncrypted()) {
        padLastPage(position + written, staging);
      }
      file.write(staging.flip(), position + written);
      written += chunkBytes;
    }
    long end = position + length;
    if (end > allocated && length >= LARGE_FRAME_BYTES) {
      allocated = end;
    } else if (end > allocated) {
      long grown = Math.min((end + GROWTH_BYTES) & -GROWTH_BYTES, Math.max(targetBytes, end));
      allocated = preallocate(end, grown) ? grown : end;
    }
    position = end;
  }

  /**
   * Zero-fills [from, to), and returns false if the disk is full. A full disk must not fail the
   * append, whose frame is already in the file.
   */
  private boolean preallocate(long from, long to) throws IOException {
    try {
      zero(from, to);
      return true;
    } catch (IOException e) {
      if (!NoSpace.isCauseOf(e)) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Pads a write that starts a new page to the end of that page. Otherwise the kernel would first
   * read the page from disk, unless it is still cached from when the file was filled. Encrypted
   * padding would expose the key stream of the next frames, so only plain files are padded.
   */
  private void padLastPage(long from, ByteBuffer staging) {
    long end = from + staging.position();
    long pageEnd = (end + PAGE_BYTES - 1) & -PAGE_BYTES;
    int padding = (int) (pageEnd - end);
    if (pageEnd - PAGE_BYTES >= position
        && pageEnd <= allocated
        && padding <= staging.remaining()) {
      staging.put(ZEROS.slice(0, padding));
    }
  }

  void zero(long from, long to) throws IOException {
    for (long offset = from; offset < to; ) {
      ByteBuffer zeros = ZEROS.duplicate();
      zeros.limit((int) Math.min(zeros.capacity(), to - offset));
      int chunkBytes = zeros.remaining();
      file.write(zeros, offset);
      offset += chunkBytes;
    }
  }

  void force() throws IOException {
    file.force();
  }

  /** Waits for readers and closes the file. */
  void close() throws IOException {
    if (gate.close()) {
      file.close();
    }
  }
}
