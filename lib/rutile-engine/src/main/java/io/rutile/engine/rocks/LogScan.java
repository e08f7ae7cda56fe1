package io.rutile.engine.rocks;

import static io.rutile.engine.logformat.LogFormat.BLOCK_BYTES;
import static io.rutile.engine.logformat.LogFormat.FIRST;
import static io.rutile.engine.logformat.LogFormat.FULL;
import static io.rutile.engine.logformat.LogFormat.HEADER_BYTES;
import static io.rutile.engine.logformat.LogFormat.LAST;
import static io.rutile.engine.logformat.LogFormat.MIDDLE;
import static io.rutile.engine.logformat.LogFormat.TYPE_OFFSET;

import io.rutile.engine.api.DataFiles;
import io.rutile.engine.logformat.LogFormat;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Checks the records of a WAL or MANIFEST in one pass. As in RocksDB's reader, an invalid fragment
 * ends its block, and the scan continues with the next block.
 */
final class LogScan {
  /** A write that fails on a full disk is cut off at a file system block boundary. */
  private static final int MIN_DISK_BLOCK_BYTES = 1 << 10;

  /** What follows the initial run of valid records. */
  enum End {
    CLEAN,
    /** The valid first part of a record, as left by a full disk. */
    PARTIAL_RECORD,
    /** Corruption, or a torn write after a crash. */
    GARBAGE
  }

  /** The header of an invalid fragment, at an offset of the file on disk. */
  record BadHeader(long offset, byte type, int length) {}

  private final Path file;
  private final List<BadHeader> badHeaders = new ArrayList<>();
  private long encryptionHeaderBytes;
  private long diskBytes;
  private End end = End.CLEAN;
  private boolean hasRecord;
  private boolean withinRecord;

  private LogScan(Path file) {
    this.file = file;
  }

  static LogScan of(Path file, DataFiles files) throws IOException {
    LogScan scan = new LogScan(file);
    scan.diskBytes = Files.size(file);
    if (scan.diskBytes > 0) { // an empty file has no encryption header either
      scan.encryptionHeaderBytes = scan.diskBytes - files.size(file);
      scan.read(files);
    }
    return scan;
  }

  Path file() {
    return file;
  }

  /** The on-disk size of an empty log: the length of the encryption header, if any. */
  long emptyBytes() {
    return encryptionHeaderBytes;
  }

  End end() {
    return end;
  }

  /** Whether the file has contents, but does not start with a valid record. */
  boolean hasTornStart() {
    return !hasRecord && end != End.CLEAN;
  }

  List<BadHeader> badHeaders() {
    return badHeaders;
  }

  private void read(DataFiles files) throws IOException {
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    try (InputStream in = files.read(file)) {
      for (long offset = encryptionHeaderBytes; offset < diskBytes; offset += BLOCK_BYTES) {
        readBlock(block.limit(in.readNBytes(block.array(), 0, BLOCK_BYTES)), offset);
      }
    }
    if (withinRecord) {
      recordEnd(End.PARTIAL_RECORD);
    }
  }

  private void readBlock(ByteBuffer block, long offset) {
    int position = 0;
    while (position + HEADER_BYTES <= block.limit()) {
      byte type = block.get(position + TYPE_OFFSET);
      int length = LogFormat.payloadLength(block, position);
      int next = position + HEADER_BYTES + length;
      boolean expected =
          withinRecord ? type == MIDDLE || type == LAST : type == FULL || type == FIRST;
      if (next > block.limit()
          || block.getInt(position)
              != LogFormat.checksum(type, block.array(), position + HEADER_BYTES, length)) {
        badHeaders.add(new BadHeader(offset + position, type, length));
        boolean truncated =
            expected
                && next > block.limit()
                && next <= BLOCK_BYTES
                && !hasCorruptLength(block, position);
        recordEnd(truncated ? classifyTruncation() : End.GARBAGE);
        return;
      }
      if (!expected) {
        recordEnd(End.GARBAGE);
      }
      withinRecord = type == FIRST || type == MIDDLE;
      hasRecord |= !withinRecord && end == End.CLEAN;
      position = next;
    }
    // Trailing bytes are padding if the block has no room for another header. Otherwise the header
    // is truncated.
    if (position < block.limit() && position + HEADER_BYTES <= BLOCK_BYTES) {
      recordEnd(classifyTruncation());
    }
  }

  /**
   * Whether the fragment's checksum matches a shorter payload that ends within the file, which
   * means that only its length field is corrupt.
   */
  private static boolean hasCorruptLength(ByteBuffer block, int position) {
    CRC32C crc = new CRC32C();
    for (int i = position + TYPE_OFFSET; i < block.limit(); i++) {
      crc.update(block.get(i));
      if (LogFormat.masked(crc) == block.getInt(position)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Classifies a record that extends past the end of the file. A corrupt header can also cause
   * that, so it counts as a partial record only if the file ends at a disk block boundary.
   */
  private End classifyTruncation() {
    return diskBytes % MIN_DISK_BLOCK_BYTES == 0 ? End.PARTIAL_RECORD : End.GARBAGE;
  }

  private void recordEnd(End found) {
    if (end == End.CLEAN) {
      end = found;
    }
  }
}
