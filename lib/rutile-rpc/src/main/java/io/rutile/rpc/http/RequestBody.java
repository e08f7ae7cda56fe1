package io.rutile.rpc.http;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.rutile.base.memory.MemoryQuota;

/** Collects the body of one request against a quota. Used by one thread at a time. */
final class RequestBody {
  private static final int MAX_UNCHARGED_BYTES = 4 << 10;

  private final MemoryQuota quota;
  private ByteString content = ByteString.EMPTY;
  private long chargedBytes;

  RequestBody(MemoryQuota quota) {
    this.quota = quota;
  }

  int size() {
    return content.size();
  }

  /**
   * Appends a copy of the chunk, since keeping the chunk would pin a whole network buffer. Returns
   * false if the quota has no room.
   */
  boolean tryAppend(ByteBuf chunk) {
    int length = chunk.readableBytes();
    if (size() + length > MAX_UNCHARGED_BYTES && !tryCharge(length)) {
      return false;
    }
    content = content.concat(ByteString.copyFrom(chunk.nioBuffer()));
    return true;
  }

  boolean tryCharge(long bytes) {
    boolean fits = quota.tryAcquire(bytes);
    chargedBytes += fits ? bytes : 0;
    return fits;
  }

  /** Returns and clears the content, which stays charged until {@link #release}. */
  byte[] take() {
    byte[] bytes = content.toByteArray();
    content = ByteString.EMPTY;
    return bytes;
  }

  void release() {
    quota.release(chargedBytes);
    chargedBytes = 0;
  }
}
