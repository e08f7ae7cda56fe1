package io.rutile.rpc.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;

/** Keeps the buffer of a decoder close to the size of the input that it has left over. */
public final class ReadBuffers {
  private ReadBuffers() {}

  /** Netty's cumulator keeps growing its buffer, to a megabyte, while reads end within frames. */
  public static ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf rest, ByteBuf read) {
    if (!rest.isReadable() || (rest.refCnt() == 1 && rest.isWritable(read.readableBytes()))) {
      return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, rest, read);
    }
    try {
      // The spare room keeps a trickle from copying the frame at every byte.
      ByteBuf merged = allocator.buffer(2 * rest.readableBytes() + read.readableBytes());
      merged.writeBytes(rest).writeBytes(read);
      rest.release();
      return merged;
    } finally {
      read.release();
    }
  }

  /** Shrinks a mostly empty buffer unless it is shared. Never call it while decoding. */
  public static void trim(ByteBuf rest) {
    if (rest.capacity() > 2 * rest.readableBytes() && rest.refCnt() == 1 && rest.unwrap() == null) {
      rest.discardReadBytes().capacity(rest.readableBytes());
    }
  }

  /** A slice pins the whole buffer that it was cut from. */
  public static int pinnedBytes(ByteBuf buffer) {
    return buffer.unwrap() == null ? buffer.capacity() : pinnedBytes(buffer.unwrap());
  }
}
