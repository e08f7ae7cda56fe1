package io.rutile.base.memory;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A small, growable off-heap buffer, which a reader uses to save a key before the engine's copy
 * becomes invalid. Short reads are frequent, so closing a small buffer returns its memory to a
 * pool. An unclosed buffer is garbage collected. Owned by one thread.
 */
public final class OffHeapBuffer implements AutoCloseable {
  private static final int INITIAL_BYTES = 512;
  private static final int MAX_POOLED_BYTES = 64 << 10;
  private static final AtomicReferenceArray<@Nullable MemorySegment> POOL =
      new AtomicReferenceArray<>(64);

  /** Allocated lazily, because a scan rarely uses most of its buffers. */
  private @Nullable MemorySegment memory;

  private long address;
  private long capacity = -1;

  private static MemorySegment takeFromPool() {
    for (int slot = 0; slot < POOL.length(); slot++) {
      MemorySegment pooled = POOL.get(slot) == null ? null : POOL.getAndSet(slot, null);
      if (pooled != null) {
        return pooled;
      }
    }
    return Arena.ofAuto().allocate(INITIAL_BYTES, Long.BYTES);
  }

  public long address() {
    return reserve(0);
  }

  /** Returns the address of at least {@code bytes} bytes. Growing discards the contents. */
  public long reserve(int bytes) {
    if (bytes > capacity) {
      grow(bytes);
    }
    return address;
  }

  private void grow(int bytes) {
    MemorySegment grown = memory == null ? takeFromPool() : memory;
    if (bytes > grown.byteSize()) {
      grown = Arena.ofAuto().allocate(Math.max(bytes, 2 * grown.byteSize()), Long.BYTES);
    }
    memory = grown;
    address = grown.address();
    capacity = grown.byteSize();
  }

  /** Copies {@code bytes} into the buffer and returns its address. */
  public long set(byte[] bytes) {
    OffHeap.copyFrom(bytes, reserve(bytes.length));
    return address;
  }

  /** The buffer must not be used afterwards. */
  @Override
  public void close() {
    MemorySegment segment = memory;
    memory = null;
    capacity = -1;
    if (segment == null || segment.byteSize() > MAX_POOLED_BYTES) {
      return;
    }
    for (int slot = 0; slot < POOL.length(); slot++) {
      if (POOL.get(slot) == null && POOL.compareAndSet(slot, null, segment)) {
        return;
      }
    }
  }
}
