package io.rutile.rpc.server;

import io.grpc.Status;
import io.netty.util.internal.PlatformDependent;
import io.rutile.base.clock.Clock;
import io.rutile.base.memory.MemoryQuota;
import java.time.Duration;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/**
 * Limits how many {@link ChunkStream}s are open. A paused stream still buffers its flow-control
 * window in direct memory, and its consumer may hold native SST writers. The request quota covers
 * neither, because it only limits heap memory.
 *
 * <p>Some versions of TiDB and Lightning abandon streams without cancelling them, so a new stream
 * may evict a stream that has long been idle. Thread-safe.
 */
public final class StreamLimit {
  /**
   * The minimum window assumed for a stream, since its SST writers do not shrink with the window.
   */
  private static final long MIN_WINDOW_BYTES = 2 << 20;

  static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  interface EvictableStream {
    /**
     * Ends the stream and releases its slot if it has waited at least {@code idleNanos} for its
     * client.
     */
    void evictIfIdle(long idleNanos);
  }

  private final Set<EvictableStream> openStreams = ConcurrentHashMap.newKeySet();
  private final Clock clock;
  private final int maxStreams;
  private final Semaphore slots;
  private final MemoryQuota retained;

  StreamLimit(long directBytes, int windowBytes, Clock clock) {
    this.clock = clock;
    // Add a quarter for the allocator's rounding and for the message that is being received.
    long streamBytes = Math.max(windowBytes, MIN_WINDOW_BYTES) / 4 * 5;
    this.maxStreams = Math.clamp(directBytes / 8 * 3 / streamBytes, 1, Integer.MAX_VALUE);
    this.slots = new Semaphore(maxStreams);
    this.retained = new MemoryQuota(directBytes / 8 * 3);
  }

  /** Returns a limit that admits as many streams as fit in 3/8 of the process's direct memory. */
  public static StreamLimit forWindow(int windowBytes, Clock clock) {
    return new StreamLimit(PlatformDependent.maxDirectMemory(), windowBytes, clock);
  }

  long nowNanos() {
    return clock.monotonicNanos();
  }

  boolean tryAcquire(EvictableStream stream) {
    if (!evictUntil(slots::tryAcquire)) {
      return false;
    }
    openStreams.add(stream);
    return true;
  }

  /**
   * Reserves more native memory for a stream's consumer. Always succeeds if no other stream has
   * reserved any.
   */
  boolean tryRetain(long reservedBytes, long moreBytes) {
    return evictUntil(() -> retained.tryGrow(reservedBytes, moreBytes));
  }

  private boolean evictUntil(BooleanSupplier acquired) {
    Iterator<EvictableStream> others = openStreams.iterator();
    while (!acquired.getAsBoolean()) {
      if (!others.hasNext()) {
        return false;
      }
      others.next().evictIfIdle(IDLE_TIMEOUT.toNanos());
    }
    return true;
  }

  void release(EvictableStream stream, long retainedBytes) {
    openStreams.remove(stream);
    retained.release(retainedBytes);
    slots.release();
  }

  int available() {
    return slots.availablePermits();
  }

  Status limitExceededStatus() {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "too many import streams: the store has memory for "
            + maxStreams
            + " at a time (memory-usage-limit); retry later or lower the import concurrency");
  }
}
