package io.rutile.engine.rocks;

import io.rutile.engine.api.DataFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/** Tells a large write that was cut short from a corrupt end of the WAL. */
final class WalTail {
  // RocksDB's log format: blocks of fragments, each with a checksum, a two-byte length and a type.
  private static final int BLOCK_BYTES = 32 << 10;
  private static final int HEADER_BYTES = 7;
  private static final int LENGTH_OFFSET = 4;
  private static final int TYPE_OFFSET = 6;
  private static final byte MIDDLE_FRAGMENT = 3;

  private WalTail() {}

  /**
   * Whether the last WAL with data ends in the middle of a record, and all older ones are complete.
   * Corruption would have to produce both that fragment type and the length of a whole block.
   */
  static boolean endsWithinRecord(Path directory, DataFiles files) throws IOException {
    boolean found = false;
    for (Path wal : EngineDirectory.walFiles(directory)) {
      ByteBuffer block = ByteBuffer.wrap(lastBlock(wal, files)).order(ByteOrder.LITTLE_ENDIAN);
      if (block.limit() > 0) {
        if (!(found ? isComplete(block) : isMiddleFragment(block))) {
          return false;
        }
        found = true;
      }
    }
    return found;
  }

  private static boolean isMiddleFragment(ByteBuffer block) {
    return block.limit() >= HEADER_BYTES
        && block.get(TYPE_OFFSET) == MIDDLE_FRAGMENT
        && block.getShort(LENGTH_OFFSET) == BLOCK_BYTES - HEADER_BYTES;
  }

  /** Whether the fragments' lengths add up to the end of the file. RocksDB checks the rest. */
  private static boolean isComplete(ByteBuffer block) {
    int at = 0;
    while (at + HEADER_BYTES <= block.limit()) {
      at += HEADER_BYTES + Short.toUnsignedInt(block.getShort(at + LENGTH_OFFSET));
    }
    return at == block.limit();
  }

  private static byte[] lastBlock(Path wal, DataFiles files) throws IOException {
    byte[] last = {};
    try (InputStream in = files.read(wal)) {
      for (byte[] next = in.readNBytes(BLOCK_BYTES);
          next.length > 0;
          next = in.readNBytes(BLOCK_BYTES)) {
        last = next;
      }
    }
    return last;
  }
}
