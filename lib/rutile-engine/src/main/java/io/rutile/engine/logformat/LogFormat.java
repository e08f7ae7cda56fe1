package io.rutile.engine.logformat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * The format of RocksDB's WAL and MANIFEST: blocks of fragments, each with a checksum, a two-byte
 * length and a type. A record that does not fit into its block is split.
 */
public final class LogFormat {
  public static final int BLOCK_BYTES = 32 << 10;
  public static final int HEADER_BYTES = 7;
  public static final int LENGTH_OFFSET = 4;
  public static final int TYPE_OFFSET = 6;

  // Types of fragments.
  public static final byte FULL = 1;
  public static final byte FIRST = 2;
  public static final byte MIDDLE = 3;
  public static final byte LAST = 4;

  private static final int CRC_MASK = 0xa282ead8;

  private LogFormat() {}

  /** The payload length in the header at that offset of a little-endian block. */
  public static int payloadLength(ByteBuffer block, int header) {
    return Short.toUnsignedInt(block.getShort(header + LENGTH_OFFSET));
  }

  /** The first fragment boundary at or after an offset of a block. Checksums are not verified. */
  public static int nextBoundary(byte[] block, int offset) {
    ByteBuffer headers = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
    int position = 0;
    while (position < offset) {
      if (position + HEADER_BYTES > block.length) {
        return BLOCK_BYTES; // the rest of the block is padding
      }
      position += HEADER_BYTES + payloadLength(headers, position);
    }
    return position;
  }

  public static int checksum(byte type, byte[] payload, int from, int length) {
    CRC32C crc = new CRC32C();
    crc.update(type);
    crc.update(payload, from, length);
    return masked(crc);
  }

  public static int masked(CRC32C crc) {
    return Integer.rotateRight((int) crc.getValue(), 15) + CRC_MASK;
  }

  /**
   * Encodes a payload that spans at most two blocks as a record to be appended to a log of {@code
   * logBytes} bytes.
   */
  public static byte[] encodeRecord(byte[] payload, long logBytes) {
    ByteBuffer out =
        ByteBuffer.allocate(payload.length + 2 * HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    int blockRemaining = BLOCK_BYTES - (int) (logBytes % BLOCK_BYTES);
    if (blockRemaining < HEADER_BYTES) {
      out.put(new byte[blockRemaining]);
      blockRemaining = BLOCK_BYTES;
    }
    int firstFragmentBytes = blockRemaining - HEADER_BYTES;
    if (firstFragmentBytes >= payload.length) {
      putFragment(out, FULL, payload, 0, payload.length);
    } else {
      putFragment(out, FIRST, payload, 0, firstFragmentBytes);
      putFragment(out, LAST, payload, firstFragmentBytes, payload.length - firstFragmentBytes);
    }
    byte[] bytes = new byte[out.flip().remaining()];
    out.get(bytes);
    return bytes;
  }

  private static void putFragment(ByteBuffer out, byte type, byte[] payload, int from, int length) {
    out.putInt(checksum(type, payload, from, length))
        .putShort((short) length)
        .put(type)
        .put(payload, from, length);
  }
}
