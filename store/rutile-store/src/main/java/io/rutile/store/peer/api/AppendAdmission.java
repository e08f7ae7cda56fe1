package io.rutile.store.peer.api;

import io.rutile.base.clock.Clock;
import io.rutile.proto.eraftpb.Message;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;

/**
 * Decides which followers' appends enter a queue that is bounded by bytes. The others are dropped,
 * and their leaders resend them after a heartbeat.
 *
 * <p>Busy regions would take all free space before such a retry arrives. So rejected regions join a
 * FIFO wait list, and once the queue is half full, an append is admitted only if space remains for
 * the regions ahead of it. Below half, every append is admitted, which keeps the disk busy between
 * retries.
 *
 * <p>The wait list may be full of regions that are merely catching up, so an append that a quorum
 * may be waiting for can overtake them. Only a limited number of bytes may overtake each head of
 * the list, so every waiter makes progress.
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
  private record Place(long offset, long triedNanos) {}

  private final Clock clock;
  private final SequencedMap<Long, Place> line = new LinkedHashMap<>();
  private long endOffset;
  private long headOffset;
  private long overtakenBytes;
  private volatile boolean hasLine;

  public AppendAdmission(Clock clock) {
    this.clock = clock;
  }

  /** Whether an append with entries may enter a queue of this size and limit. */
  public boolean admit(long regionId, Message append, long queuedBytes, long limitBytes) {
    return (queuedBytes <= limitBytes / 2 && !hasLine)
        || admitInOrder(regionId, append, queuedBytes, limitBytes);
  }

  private synchronized boolean admitInOrder(
      long regionId, Message append, long queued, long limit) {
    // The size is capped so that even a very large append is eventually admitted.
    long bytes = Math.min(append.getSerializedSize(), limit / 4);
    boolean uncommitted = append.getIndex() + append.getEntriesCount() > append.getCommit();
    long room = limit - queued - (uncommitted ? 0 : limit / 8);
    boolean isNew = !line.containsKey(regionId);
    long ahead = lineUp(regionId);
    boolean admitted = queued <= limit / 2 || ahead + bytes <= room;
    if (!admitted && uncommitted && bytes <= Math.min(room, limit / 2 - overtakenBytes)) {
      overtakenBytes += bytes;
      admitted = true;
    }
    if (admitted) {
      line.remove(regionId);
    } else if (isNew) {
      endOffset += bytes;
    }
    hasLine = !line.isEmpty();
    return admitted;
  }

  /**
   * Adds the region to the wait list or renews its entry, and returns an upper bound of the bytes
   * ahead of it.
   */
  private long lineUp(long regionId) {
    long now = clock.monotonicNanos();
    Place known = line.get(regionId);
    long offset = known == null ? endOffset : known.offset();
    line.put(regionId, new Place(offset, now));
    while (now - first().triedNanos() > EXPIRY_NANOS) {
      line.pollFirstEntry();
    }
    if (first().offset() != headOffset) {
      headOffset = first().offset();
      overtakenBytes = 0;
    }
    return offset - headOffset;
  }

  private Place first() {
    return line.sequencedValues().getFirst();
  }
}
