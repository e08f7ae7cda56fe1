package io.rutile.base.memory;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A small, growable off-heap buffer, in which a reader keeps a key after the engine's copy becomes
 * invalid. Short reads are frequent, so closing a small buffer returns its memory to a pool. An
 * unclosed buffer is garbage collected. Owned by one thread.
 */
public final class OffHeapBuffer implements AutoCloseable {
  private static final int INITIAL_BYTES = 512;
  private static final int POOLED_BYTES_MAX = 64 << 10;
  private static final AtomicReferenceArray<@Nullable MemorySegment> IDLE =
      new AtomicReferenceArray<>(64);

  /** Allocated lazily, because a scan rarely uses most of its buffers. */
  private @Nullable MemorySegment memory;

  private long address;
  private long capacity = -1;

  private static MemorySegment idle() {
    for (int slot = 0; slot < IDLE.length(); slot++) {
      MemorySegment pooled = IDLE.get(slot) == null ? null : IDLE.getAndSet(slot, null);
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
    MemorySegment grown = memory == null ? idle() : memory;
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
    MemorySegment held = memory;
    memory = null;
    capacity = -1;
    if (held == null || held.byteSize() > POOLED_BYTES_MAX) {
      return;
    }
    for (int slot = 0; slot < IDLE.length(); slot++) {
      if (IDLE.get(slot) == null && IDLE.compareAndSet(slot, null, held)) {
        return;
      }
    }
  }
}
