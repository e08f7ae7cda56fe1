package io.rutile.rpc.server;

import io.rutile.base.memory.MemoryQuota;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What all calls of a server hold in the transport. Partial messages, import streams and unsent
 * responses each have a limit that clients meet first, but those add up to more than the network
 * buffers, and some streams fall under none. This limits the sum, so that the call that does not
 * fit is refused, rather than whichever connection allocates next.
 *
 * <p>It also limits the number of open calls, each of which takes a few kilobytes of heap.
 * Thread-safe.
 */
final class TransportQuota {
  /** gRPC's own threshold: a stream with this much unsent is not ready. */
  static final int SMALL_BYTES = 32 << 10;

  /** The calls of each connection that are admitted without being counted. */
  static final int FREE_CALLS = 4;

  private static final int HEAP_BYTES_PER_CALL = 32 << 10;

  private final MemoryQuota buffers;
  private final MemoryQuota calls;
  private final long directBytes;

  /** The unsent large responses of the streams that have a {@link SendThrottle}. */
  private final AtomicLong throttledBytes = new AtomicLong();

  /** A quarter of the buffers is left for socket reads, outgoing calls and the allocator. */
  TransportQuota(long directBytes, long heapBytes) {
    this.directBytes = directBytes;
    this.buffers = new MemoryQuota(directBytes / 4 * 3);
    this.calls = new MemoryQuota(heapBytes / HEAP_BYTES_PER_CALL);
  }

  Account newBufferAccount() {
    return new Account(buffers);
  }

  Account newCallAccount() {
    return new Account(calls);
  }

  long bufferedBytes() {
    return buffers.usedBytes();
  }

  void addThrottled(long bytes) {
    throttledBytes.addAndGet(bytes);
  }

  boolean isHalfFull() {
    return buffers.usedBytes() > buffers.limitBytes() / 2;
  }

  /** Throttled streams may always hold a sixteenth, so that other traffic cannot starve them. */
  boolean isThrottling() {
    return throttledBytes.get() > directBytes / 16 && isHalfFull();
  }

  /** One connection's part of a pool, in one direction. The pool's monitor guards it. */
  static final class Account {
    private final MemoryQuota pool;
    private long held;

    private Account(MemoryQuota pool) {
      this.pool = pool;
    }

    /**
     * @param own what the calling stream holds already, which does not count against its share
     */
    boolean tryAdd(long own, long amount) {
      synchronized (pool) {
        long free = pool.limitBytes() - pool.usedBytes();
        // A small message beside it must not halve the size of the largest one.
        long others = held - own < pool.limitBytes() / 16 ? 0 : held - own;
        boolean fits = MemoryQuota.fitsShare(others, own + amount, free + own);
        if (fits) {
          add(amount);
        }
        return fits;
      }
    }

    /**
     * For responses. {@link UnsentResponses} applies their share before the work is done, when a
     * request can still be refused without ending its stream.
     */
    boolean tryAddBeyondShare(long amount) {
      synchronized (pool) {
        return tryAdd(held, amount);
      }
    }

    /** Past the limit if need be; negative to release. */
    void add(long amount) {
      synchronized (pool) {
        held += amount;
        pool.charge(amount);
      }
    }
  }
}
