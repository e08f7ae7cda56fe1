package io.rutile.store.peer;

import io.rutile.base.clock.Clock;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;

/**
 * Decides which followers' appends enter a queue that is bounded by bytes. The others are dropped,
 * and their leaders resend them after a heartbeat.
 *
 * <p>Busy regions would take all free room before such a retry. So refused regions line up, and the
 * upper half of the queue admits an append only if room remains for those ahead of it. The lower
 * half admits any, which keeps the disk busy between retries.
 *
 * <p>Thread-safe.
 */
public final class AppendAdmission {
  /** A region that has not retried for this long loses its place. */
  private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * @param offset the bytes of all appends that lined up before it
   */
  private record Place(long offset, long triedNanos) {}

  private final Clock clock;
  private final SequencedMap<Long, Place> line = new LinkedHashMap<>();
  private long endOffset;
  private volatile boolean hasLine;

  public AppendAdmission(Clock clock) {
    this.clock = clock;
  }

  /**
   * An append of over a quarter of the limit counts as a quarter, so that any size gets its turn.
   */
  public boolean admit(long regionId, long bytes, long queuedBytes, long limitBytes) {
    boolean open = queuedBytes <= limitBytes / 2;
    return (open && !hasLine)
        || admitInOrder(
            regionId,
            Math.min(bytes, limitBytes / 4),
            open ? Long.MAX_VALUE : limitBytes - queuedBytes);
  }

  private synchronized boolean admitInOrder(long regionId, long bytes, long room) {
    long now = clock.monotonicNanos();
    Place known = line.get(regionId);
    long offset = known == null ? endOffset : known.offset();
    line.put(regionId, new Place(offset, now));
    while (now - first().triedNanos() > EXPIRY_NANOS) {
      line.pollFirstEntry();
    }
    boolean admitted = offset - first().offset() + bytes <= room;
    if (admitted) {
      line.remove(regionId);
    } else if (known == null) {
      endOffset += bytes;
    }
    hasLine = !line.isEmpty();
    return admitted;
  }

  private Place first() {
    return line.sequencedValues().getFirst();
  }
}
