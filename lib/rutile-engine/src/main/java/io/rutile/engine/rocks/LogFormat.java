package io.rutile.engine.rocks;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * The format of RocksDB's WAL and MANIFEST: blocks of fragments, each with a checksum, a two-byte
 * length and a type. A record that does not fit into its block is split.
 */
final class LogFormat {
  static final int BLOCK_BYTES = 32 << 10;
  static final int HEADER_BYTES = 7;
  static final int LENGTH_OFFSET = 4;
  static final int TYPE_OFFSET = 6;

  // Types of fragments.
  static final byte FULL = 1;
  static final byte FIRST = 2;
  static final byte MIDDLE = 3;
  static final byte LAST = 4;

  private static final int CRC_MASK = 0xa282ead8;

  private LogFormat() {}

  static int checksum(byte type, byte[] payload, int from, int length) {
    CRC32C crc = new CRC32C();
    crc.update(type);
    crc.update(payload, from, length);
    return masked(crc);
  }

  static int masked(CRC32C crc) {
    return Integer.rotateRight((int) crc.getValue(), 15) + CRC_MASK;
  }

  /** The bytes that append a short payload to a log of that length. */
  static byte[] record(byte[] payload, long logBytes) {
    ByteBuffer out =
        ByteBuffer.allocate(payload.length + 2 * HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    int room = BLOCK_BYTES - (int) (logBytes % BLOCK_BYTES);
    if (room < HEADER_BYTES) {
      out.put(new byte[room]);
      room = BLOCK_BYTES;
    }
    int fits = room - HEADER_BYTES;
    if (fits >= payload.length) {
      putFragment(out, FULL, payload, 0, payload.length);
    } else {
      putFragment(out, FIRST, payload, 0, fits);
      putFragment(out, LAST, payload, fits, payload.length - fits);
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
