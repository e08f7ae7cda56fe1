package io.rutile.rpc.server;

import static io.rutile.rpc.channel.DirectFrames.HEADER_BYTES;

import io.netty.buffer.ByteBuf;

/** Tracks frame boundaries in one direction of an HTTP/2 connection. Owned by its event loop. */
final class FrameScanner {
  /** The length, type and flags of the last header, in its first five bytes. */
  private long head;

  private int streamId;
  private int headerBytes;
  private int remainingPayload;

  /**
   * @param prefaceBytes the number of bytes before the first frame
   */
  FrameScanner(int prefaceBytes) {
    remainingPayload = prefaceBytes;
  }

  /**
   * Consumes the rest of the current frame and the header of the next one.
   *
   * @return the index after that header, or -1 if the buffer ends first
   */
  int nextHeader(ByteBuf bytes, int from) {
    int end = bytes.writerIndex();
    int skipped = Math.min(remainingPayload, end - from);
    remainingPayload -= skipped;
    for (int position = from + skipped; position < end; position++) {
      int next = bytes.getUnsignedByte(position);
      if (headerBytes < HEADER_BYTES - Integer.BYTES) {
        head = head << 8 | next;
      } else {
        streamId = streamId << 8 | next;
      }
      if (++headerBytes == HEADER_BYTES) {
        headerBytes = 0;
        remainingPayload = length();
        return position + 1;
      }
    }
    return -1;
  }

  int length() {
    return (int) (head >>> 16) & 0xFFFFFF;
  }

  byte type() {
    return (byte) (head >>> 8);
  }

  boolean hasFlags() {
    return (byte) head != 0;
  }

  int streamId() {
    return streamId & Integer.MAX_VALUE;
  }
}
