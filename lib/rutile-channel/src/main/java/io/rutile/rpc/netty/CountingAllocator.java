package io.rutile.rpc.netty;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledDirectByteBuf;
import io.netty.util.internal.CleanableDirectBuffer;
import java.nio.ByteBuffer;

/**
 * Takes direct buffers from the {@link ServerAllocator}, and reports each one from its allocation
 * until its last slice is released. Heap buffers are not reported: only TLS asks for them, and the
 * socket copies them to direct buffers at once. Thread-safe.
 */
public abstract class CountingAllocator extends AbstractByteBufAllocator {
  /** The minimum size counted for a buffer, which covers the heap objects that track it. */
  public static final int MIN_BYTES = 1 << 10;

  protected CountingAllocator() {
    super(true);
  }

  protected abstract void onAllocated(long bytes);

  protected abstract void onFreed(long bytes);

  @Override
  public final boolean isDirectBufferPooled() {
    return true;
  }

  @Override
  protected final ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
    return ServerAllocator.INSTANCE.heapBuffer(initialCapacity, maxCapacity);
  }

  @Override
  protected final ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
    return new CountedBuffer(allocate(initialCapacity), maxCapacity).clear();
  }

  private ByteBuf allocate(int capacity) {
    ByteBuf memory = ServerAllocator.INSTANCE.directBuffer(capacity);
    onAllocated(sizeOf(memory));
    return memory;
  }

  private void free(ByteBuf memory) {
    int bytes = sizeOf(memory);
    memory.release();
    onFreed(bytes);
  }

  /** Returns the buffer's size, including the pool's rounding. */
  private static int sizeOf(ByteBuf memory) {
    return Math.max(memory.maxFastWritableBytes(), MIN_BYTES);
  }

  /** A view of pooled memory with its own reference count, because the pool has no release hook. */
  private final class CountedBuffer extends UnpooledDirectByteBuf {
    private ByteBuf memory;

    CountedBuffer(ByteBuf memory, int maxCapacity) {
      super(CountingAllocator.this, memory.internalNioBuffer(0, memory.capacity()), maxCapacity);
      this.memory = memory;
    }

    @Override
    public ByteBuf capacity(int newCapacity) {
      ByteBuf oldMemory = memory;
      boolean isResized = newCapacity != capacity();
      super.capacity(newCapacity);
      if (isResized) {
        free(oldMemory);
      }
      return this;
    }

    /** Called by {@link #capacity(int)}, which then copies the content. */
    @Override
    protected CleanableDirectBuffer allocateDirectBuffer(int capacity) {
      memory = allocate(capacity);
      return new BorrowedBuffer(memory.nioBuffer(0, capacity));
    }

    @Override
    public boolean hasMemoryAddress() {
      return memory.hasMemoryAddress();
    }

    @Override
    public long memoryAddress() {
      ensureAccessible(); // the pool may have reused the memory
      return memory.memoryAddress();
    }

    @Override
    protected void deallocate() {
      super.deallocate();
      free(memory);
    }
  }

  private record BorrowedBuffer(ByteBuffer buffer) implements CleanableDirectBuffer {
    @Override
    public void clean() {}
  }
}
