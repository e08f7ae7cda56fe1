package io.rutile.store.peer.api;

import io.rutile.base.clock.Clock;
import io.rutile.proto.eraftpb.Message;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;

/**
 * Admission control for the {@code MsgAppend}s that followers receive: decides which of them enter
 * a queue that is bounded by bytes. The others are dropped, and their leaders resend them after a
 * heartbeat.
 *
 * <p>Busy regions would take all free space before such a retry arrives. So rejected regions join a
 * FIFO wait list, and once the queue is half full, an append is admitted only if space remains for
 * the regions ahead of it. Below half, every append is admitted, which keeps the disk busy between
 * retries.
 *
 * <p>The wait list may be full of regions that are merely catching up, so an append with
 * uncommitted entries, which a quorum may be waiting for, can overtake them. Only a limited number
 * of bytes may overtake the region at the head of the list, so every waiting region makes progress.
 *
 * <p>Thread-safe.
 */
public final class AppendAdmission {
  /** A region that has not retried for this long is dropped from the wait list. */
  private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * A region in the wait list.
   *
   * @param offset the total bytes of all appends that joined the list before it
   */
  private record Waiter(long offset, long lastAttemptNanos) {}

  private final Clock clock;
  private final SequencedMap<Long, Waiter> waiters = new LinkedHashMap<>();
  private long endOffset;
  private long headOffset;
  private long overtakenBytes;
  private volatile boolean hasWaiters;

  public AppendAdmission(Clock clock) {
    this.clock = clock;
  }

  /** Whether an append with entries may enter a queue of this size and limit. */
  public boolean admit(long regionId, Message append, long queuedBytes, long limitBytes) {
    return (queuedBytes <= limitBytes / 2 && !hasWaiters)
        || admitInOrder(regionId, append, queuedBytes, limitBytes);
  }

  private synchronized boolean admitInOrder(
      long regionId, Message append, long queued, long limit) {
    // The size is capped so that even a very large append is eventually admitted.
    long bytes = Math.min(append.getSerializedSize(), limit / 4);
    boolean uncommitted = append.getIndex() + append.getEntriesCount() > append.getCommit();
    long freeBytes = limit - queued - (uncommitted ? 0 : limit / 8);
    boolean isNew = !waiters.containsKey(regionId);
    long bytesAhead = enqueue(regionId);
    boolean admitted = queued <= limit / 2 || bytesAhead + bytes <= freeBytes;
    if (!admitted && uncommitted && bytes <= Math.min(freeBytes, limit / 2 - overtakenBytes)) {
      overtakenBytes += bytes;
      admitted = true;
    }
    if (admitted) {
      waiters.remove(regionId);
    } else if (isNew) {
      endOffset += bytes;
    }
    hasWaiters = !waiters.isEmpty();
    return admitted;
  }

  /**
   * Adds the region to the wait list or renews its entry, and returns an upper bound of the bytes
   * ahead of it.
   */
  private long enqueue(long regionId) {
    long now = clock.monotonicNanos();
    Waiter existing = waiters.get(regionId);
    long offset = existing == null ? endOffset : existing.offset();
    waiters.put(regionId, new Waiter(offset, now));
    while (now - first().lastAttemptNanos() > EXPIRY_NANOS) {
      waiters.pollFirstEntry();
    }
    if (first().offset() != headOffset) {
      headOffset = first().offset();
      overtakenBytes = 0;
    }
    return offset - headOffset;
  }

  private Waiter first() {
    return waiters.sequencedValues().getFirst();
  }
}
