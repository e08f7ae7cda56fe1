package io.rutile.backup.coordinator;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.text.Texts;
import java.time.Duration;

/**
 * The service safe point of a backup or restore, which keeps GC from removing the versions that are
 * visible at a timestamp, or newer. It is a {@link Lease}, so it ends with the run, even a failed
 * one, or minutes after the coordinator dies. A flashback's hold, in contrast, must outlive a
 * failed run.
 */
final class BackupGcHold {
  private final ClusterClient cluster;
  private final String serviceId;
  private final KeyRange span;
  private final long timestamp;
  private final String hint;

  /** The {@code hint} tells the user what to do when GC has passed the timestamp. */
  BackupGcHold(
      ClusterClient cluster, String serviceId, KeyRange span, long timestamp, String hint) {
    this.cluster = cluster;
    this.serviceId = serviceId;
    this.span = span;
    this.timestamp = timestamp;
    this.hint = hint;
  }

  Lease acquire(CoordinatorContext context) {
    return Lease.acquire("the service GC safe point", context, this::renew, this::release);
  }

  /**
   * Renews the service safe point. Also call this when the work is done, because the lease may have
   * expired in the meantime.
   *
   * @throws BackupException if GC has passed the timestamp
   */
  void renew() {
    long minServiceSafePoint = cluster.setServiceSafePoint(serviceId, Lease.TTL, timestamp - 1);
    // A client may advance the safe point without regard to service safe points.
    long safePoint = Math.max(minServiceSafePoint, cluster.gcSafePoint(span));
    if (safePoint >= timestamp) {
      release();
      throw new BackupException(
          BackupException.Kind.GC_SAFE_POINT_EXCEEDED,
          Texts.format(
              "GC safe point %s has passed %s; %s",
              Timestamps.format(safePoint), Timestamps.format(timestamp), hint));
    }
  }

  private void release() {
    long unused = cluster.setServiceSafePoint(serviceId, Duration.ZERO, 0);
  }
}
