package io.rutile.cdc;

import io.rutile.base.clock.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Holds the scan of a region back while its client is behind. A client that reads nothing for
 * minutes loses the region: others wait for the thread. Owned by the thread that scans.
 */
final class ScanRoom {
  private static final long OUTBOX_BYTES_MAX = 8 << 20;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final Subscription subscription;
  private final Outbox outbox;
  private final Clock clock;

  ScanRoom(Subscription subscription, Outbox outbox, Clock clock) {
    this.subscription = subscription;
    this.outbox = outbox;
    this.clock = clock;
  }

  /** Returns when more can be sent; false when nothing more is wanted. */
  boolean await() {
    long least = Long.MAX_VALUE;
    long deadline = 0;
    for (long bytes = outbox.bytes(); bytes > OUTBOX_BYTES_MAX; bytes = outbox.bytes()) {
      long now = clock.monotonicNanos();
      if (bytes < least) {
        least = bytes;
        deadline = now + PATIENCE_NANOS;
      }
      if (now - deadline > 0) {
        subscription.end(FeedErrors.congested(subscription.key().regionId()));
      }
      if (subscription.hasEnded() || !clock.awaitMonotonic(now + PAUSE_NANOS)) {
        return false;
      }
    }
    return !subscription.hasEnded();
  }
}
