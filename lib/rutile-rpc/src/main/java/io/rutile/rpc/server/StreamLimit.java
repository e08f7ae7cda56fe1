package io.rutile.rpc.server;

import io.grpc.Status;
import io.netty.util.internal.PlatformDependent;
import io.rutile.base.clock.Clock;
import java.time.Duration;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Limits how many {@link ChunkStream}s are open. A paused stream still buffers its flow-control
 * window in direct memory, and its consumer may hold native SST writers. The request quota, which
 * is a share of the heap, covers neither.
 *
 * <p>Some versions of TiDB and Lightning abandon streams without cancelling them, so a new stream
 * may take the place of one that has long been idle. Thread-safe.
 */
public final class StreamLimit {
  /** A smaller window does not admit more streams, because their writers do not shrink with it. */
  private static final long WINDOW_BYTES_MIN = 2 << 20;

  static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  interface Holder {
    /** Ends the stream and releases its place if it has waited for its client for that long. */
    void evictIfIdle(long idleNanos);
  }

  private final Set<Holder> holders = ConcurrentHashMap.newKeySet();
  private final Clock clock;
  private final int streamsMax;
  private final Semaphore free;

  StreamLimit(long directBytes, int windowBytes, Clock clock) {
    this.clock = clock;
    // A quarter more for the allocator's rounding and for the message that is being received.
    long streamBytes = Math.max(windowBytes, WINDOW_BYTES_MIN) / 4 * 5;
    this.streamsMax = Math.clamp(directBytes / 8 * 3 / streamBytes, 1, Integer.MAX_VALUE);
    this.free = new Semaphore(streamsMax);
  }

  /** As many streams as fit in 3/8 of the process's network buffers. */
  public static StreamLimit forWindow(int windowBytes, Clock clock) {
    return new StreamLimit(PlatformDependent.maxDirectMemory(), windowBytes, clock);
  }

  long nowNanos() {
    return clock.monotonicNanos();
  }

  boolean tryAcquire(Holder stream) {
    Iterator<Holder> others = holders.iterator();
    while (!free.tryAcquire()) {
      if (!others.hasNext()) {
        return false;
      }
      others.next().evictIfIdle(IDLE_TIMEOUT.toNanos());
    }
    holders.add(stream);
    return true;
  }

  void release(Holder stream) {
    holders.remove(stream);
    free.release();
  }

  int available() {
    return free.availablePermits();
  }

  Status refusal() {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "too many import streams: the store has memory for "
            + streamsMax
            + " at a time (memory-usage-limit); retry later or lower the import concurrency");
  }
}
