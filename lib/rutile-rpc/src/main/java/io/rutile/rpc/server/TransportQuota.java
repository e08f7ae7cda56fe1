package io.rutile.rpc.server;

import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.netty.DirectMemory;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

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
  private final LongSupplier allocatedBytes;

  /** The unsent large responses of the streams that have a {@link SendThrottle}. */
  private final AtomicLong throttledBytes = new AtomicLong();

  TransportQuota(long directBytes, long heapBytes) {
    this(directBytes, heapBytes, DirectMemory::usedBytes);
  }

  /** A quarter of the buffers is left for socket reads, outgoing calls and the allocator. */
  TransportQuota(long directBytes, long heapBytes, LongSupplier allocatedBytes) {
    this.directBytes = directBytes;
    this.allocatedBytes = allocatedBytes;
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

  /**
   * Asks the allocator, because no count of messages predicts its rounding and fragmentation.
   * Throttled streams may always hold a sixteenth, so that other traffic cannot starve them.
   */
  boolean isThrottling() {
    return throttledBytes.get() > directBytes / 16 && allocatedBytes.getAsLong() > directBytes / 2;
  }

  /**
   * Whether a response would take the allocator's last buffers. The request quota prevents that
   * unless throttled streams hold some too.
   */
  boolean wouldExhaust(long bytes) {
    return isThrottling() && allocatedBytes.getAsLong() + bytes > directBytes / 16 * 15;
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

    boolean isPoolHalfFull() {
      return pool.usedBytes() > pool.limitBytes() / 2;
    }
  }
}
