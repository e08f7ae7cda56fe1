package io.rutile.rpc.netty;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;

/**
 * A buffer allocator that keeps a server's allocated memory close to the message bytes that its
 * quotas count. Pooling rounds sizes up and leaves gaps in chunks, which can add over 50% to large
 * buffers, so large buffers are allocated at their exact size and freed on release. Pooled and
 * unpooled buffers both count against {@link DirectMemory}'s limit. Thread-safe.
 */
final class ServerAllocator extends PooledByteBufAllocator {
  static final ServerAllocator INSTANCE = new ServerAllocator();

  private static final int PAGE_BYTES = 8 << 10;

  /** Chunks are only 256 KB, because a single live or cached buffer pins its whole chunk. */
  private static final int CHUNK_ORDER = 5;

  /** How many buffers of the largest pooled size each thread caches. */
  private static final int NORMAL_CACHE_SIZE = 8;

  ServerAllocator() {
    super(
        defaultPreferDirect(),
        defaultNumHeapArena(),
        defaultNumDirectArena(),
        PAGE_BYTES,
        CHUNK_ORDER,
        defaultSmallCacheSize(),
        NORMAL_CACHE_SIZE,
        defaultUseCacheForAllThreads());
  }

  @Override
  protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
    return initialCapacity > DirectMemory.MAX_POOLED_BYTES
        ? UnpooledByteBufAllocator.DEFAULT.directBuffer(initialCapacity, maxCapacity)
        : super.newDirectBuffer(initialCapacity, maxCapacity);
  }
}
