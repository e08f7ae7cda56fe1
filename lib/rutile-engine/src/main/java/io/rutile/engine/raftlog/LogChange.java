package io.rutile.engine.raftlog;

import java.util.Arrays;

/**
 * The format and decoding of the changes in a Raft log frame. Each begins with a tag (1) and the
 * group's id (8; for TRIM a segment id), then:
 *
 * <pre>
 * APPEND   first index (8), entries: they replace what was at or after that index
 * STATE    length (4), bytes
 * COMPACT  first kept index (8)
 * RESET    first index (8)
 * REMOVE
 * REWRITE  first (8) and last index (8) of the group, first index of these entries (8), entries:
 *          live entries moved from an old segment; no other entry changes
 * TRIM
 * entries: count (4), then for each its length (4), checksum (4), bytes
 * </pre>
 *
 * <p>From format 2 on, the top bit of an entry's length says that its bytes are a zstd frame. That
 * bit is XORed into the checksum.
 */
public final class LogChange {
  static final byte APPEND = 1;
  static final byte STATE = 2;
  static final byte COMPACT = 3;
  static final byte RESET = 4;
  static final byte REMOVE = 5;
  static final byte REWRITE = 6;
  static final byte TRIM = 7;

  /** Bytes before an entry's bytes: length and checksum. */
  static final int ENTRY_HEADER_BYTES = 8;

  static final int COMPRESSED = 1 << 31;

  private LogChange() {}

  /**
   * The callbacks of {@link #forEach}. {@code entriesOffset} is the offset of the first entry's
   * header in the buffer; {@link #entryLength} gives each entry's length.
   */
  public interface Visitor {
    void append(long groupId, long firstIndex, int count, byte[] buffer, int entriesOffset);

    void state(long groupId, byte[] state);

    void compact(long groupId, long firstKept);

    void reset(long groupId, long firstIndex);

    void remove(long groupId);

    /** Handles a REWRITE record, which only the purge of a {@link SegmentRaftLog} writes. */
    default void rewrite(long groupId, long first, long last, Entries entries, byte[] buffer) {}

    /**
     * Handles a TRIM record, which marks the segments below {@code firstSegmentId} as obsolete.
     * Only the purge of a {@link SegmentRaftLog} writes it.
     */
    default void trim(long firstSegmentId) {}
  }

  /** The location of consecutive entries in a buffer. */
  record Entries(long firstIndex, int count, int offset) {}

  /** The entry's length as it is stored. */
  static int entryLength(byte[] buffer, int entryOffset) {
    return (int) LogBatch.INT.get(buffer, entryOffset) & ~COMPRESSED;
  }

  /** A copy of the entry whose header is at that offset, decompressed if necessary. */
  public static byte[] entryBytes(byte[] buffer, int entryOffset) {
    int start = entryOffset + ENTRY_HEADER_BYTES;
    int length = entryLength(buffer, entryOffset);
    return entryFlag(buffer, entryOffset) == COMPRESSED
        ? EntryCompressor.decompress(buffer, start, length)
        : Arrays.copyOfRange(buffer, start, start + length);
  }

  /** {@link #COMPRESSED} or 0. */
  static int entryFlag(byte[] buffer, int entryOffset) {
    return (int) LogBatch.INT.get(buffer, entryOffset) & COMPRESSED;
  }

  /** The offset of the entry after the one at {@code entryOffset}. */
  public static int nextEntry(byte[] buffer, int entryOffset) {
    return entryOffset + ENTRY_HEADER_BYTES + entryLength(buffer, entryOffset);
  }

  /**
   * Decodes the changes in [from, to).
   *
   * @throws IndexOutOfBoundsException or IllegalStateException if the bytes are malformed
   */
  static void forEach(byte[] buffer, int from, int to, Visitor visitor) {
    int position = from;
    while (position < to) {
      byte tag = buffer[position];
      long id = (long) LogBatch.LONG.get(buffer, position + 1);
      position += 9;
      switch (tag) {
        case APPEND -> {
          long firstIndex = (long) LogBatch.LONG.get(buffer, position);
          int count = (int) LogBatch.INT.get(buffer, position + 8);
          visitor.append(id, firstIndex, count, buffer, position + 12);
          position = skipEntries(buffer, position + 12, count);
        }
        case STATE -> {
          int length = (int) LogBatch.INT.get(buffer, position);
          visitor.state(id, Arrays.copyOfRange(buffer, position + 4, position + 4 + length));
          position += 4 + length;
        }
        case COMPACT -> {
          visitor.compact(id, (long) LogBatch.LONG.get(buffer, position));
          position += 8;
        }
        case RESET -> {
          visitor.reset(id, (long) LogBatch.LONG.get(buffer, position));
          position += 8;
        }
        case REMOVE -> visitor.remove(id);
        case REWRITE -> {
          int count = (int) LogBatch.INT.get(buffer, position + 24);
          long firstIndex = (long) LogBatch.LONG.get(buffer, position + 16);
          Entries entries = new Entries(firstIndex, count, position + 28);
          visitor.rewrite(
              id,
              (long) LogBatch.LONG.get(buffer, position),
              (long) LogBatch.LONG.get(buffer, position + 8),
              entries,
              buffer);
          position = skipEntries(buffer, position + 28, count);
        }
        case TRIM -> visitor.trim(id);
        default -> throw new IllegalStateException("unknown raft log record type " + tag);
      }
    }
    if (position != to) {
      throw new IllegalStateException(
          "the last record overruns its frame by " + (position - to) + " bytes");
    }
  }

  private static int skipEntries(byte[] buffer, int offset, int count) {
    int position = offset;
    for (int i = 0; i < count; i++) {
      position = nextEntry(buffer, position);
    }
    return position;
  }
}
