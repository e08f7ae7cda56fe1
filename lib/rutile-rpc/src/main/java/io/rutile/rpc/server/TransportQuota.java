package io.rutile.rpc.server;

import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.http.ConnectionBuffers;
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
  /** Covers a timestamp, and the response that ends a Raft, snapshot or liveness stream. */
  private static final int TINY_BYTES = 256;

  /** The calls of each connection that are admitted without being counted. */
  static final int FREE_CALLS = 4;

  private static final int HEAP_BYTES_PER_CALL = 32 << 10;

  private final MemoryQuota buffers;
  private final MemoryQuota calls;
  private final long directBytes;

  /** The unsent large responses of the streams that have a {@link SendThrottle}. */
  private final AtomicLong throttledBytes = new AtomicLong();

  /** What all {@link SmallResponses} and the queues of full sockets hold. */
  private final AtomicLong smallBytes = new AtomicLong();

  /** Small messages may add an eighth. The rest is for reads, outgoing calls and the pool. */
  TransportQuota(long directBytes, long heapBytes) {
    this.directBytes = directBytes;
    this.buffers = new MemoryQuota(directBytes / 4 * 3);
    this.calls = new MemoryQuota(heapBytes / HEAP_BYTES_PER_CALL);
  }

  Account newBufferAccount() {
    return new Account(buffers);
  }

  ConnectionBuffers newConnectionBuffers() {
    return new ConnectionBuffers(buffers);
  }

  Account newCallAccount() {
    return new Account(calls);
  }

  long bufferedBytes() {
    return buffers.usedBytes();
  }

  /** Negative to release. */
  void addSmall(long bytes) {
    smallBytes.addAndGet(bytes);
    buffers.charge(bytes);
  }

  /**
   * Small responses may exceed the limit a little, so that large ones cannot starve them. Half of
   * that margin is kept for calls whose clients keep up. A tiny response to such a call always
   * fits, because the number of calls is limited.
   *
   * @param backlogged whether the call has unsent responses
   */
  boolean admitsSmall(int bytes, boolean backlogged) {
    long excess = Math.min(smallBytes.get(), buffers.usedBytes() - buffers.limitBytes());
    return backlogged
        ? excess < directBytes / 32
        : (bytes <= TINY_BYTES || excess < directBytes / 16);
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

    /** Whether small requests may still exceed the limit: by a sixteenth of all buffers. */
    boolean isWithinMargin() {
      return pool.usedBytes() - pool.limitBytes() < pool.limitBytes() / 12;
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
