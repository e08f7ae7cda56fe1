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
   * Whether the last block of the last WAL with data is the middle of a record. No complete WAL
   * ends so, and corruption would have to produce both that type and the length of a whole block.
   */
  static boolean endsWithinRecord(Path directory, DataFiles files) throws IOException {
    for (Path wal : EngineDirectory.walFiles(directory)) {
      byte[] block = lastBlock(wal, files);
      if (block.length > 0) {
        ByteBuffer header = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
        return block.length >= HEADER_BYTES
            && header.get(TYPE_OFFSET) == MIDDLE_FRAGMENT
            && header.getShort(LENGTH_OFFSET) == BLOCK_BYTES - HEADER_BYTES;
      }
    }
    return false;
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
