package io.rutile.cdc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.proto.cdcpb.Error;
import io.rutile.txn.gc.SafePoints;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes sure that GC has removed nothing that an incremental scan should have sent.
 *
 * <p>No store collects beyond the safe point that PD holds, so a scan is complete if, after it has
 * finished, that safe point is still at or below its checkpoint. The store's own copy of the safe
 * point would not do: a previous leader may have seen a newer one. Scans that finish together share
 * a request to PD.
 *
 * <p>Checkpoint 0 asks for whatever history is left, and always passes. Safe for use by any thread.
 */
final class SafePointCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SafePointCheck.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private record Waiter(Subscription subscription, long checkpointTs, Runnable onPassed) {}

  private final SafePoints.Source pd;
  private final Timers timers;
  private final List<Waiter> waiters = new ArrayList<>();
  private boolean requestInFlight;
  private volatile SafePoints latest = SafePoints.ofCluster(0);

  SafePointCheck(SafePoints.Source pd, Timers timers) {
    this.pd = pd;
    this.timers = timers;
  }

  /** The error for a checkpoint that is already known to be too old, otherwise null. */
  @Nullable Error refusal(Subscription subscription, long checkpointTs) {
    // Keyspaces have safe points of their own, and the request may name more than its region.
    byte[] regionStart = subscription.region().getStartKey().toByteArray();
    byte[] regionEnd = subscription.region().getEndKey().toByteArray();
    KeyRange range = subscription.range();
    long safePoint =
        latest.within(
            Bytes.compare(range.start(), regionStart) > 0 ? range.start() : regionStart,
            Bytes.smallerEnd(range.end(), regionEnd));
    return checkpointTs != 0 && Long.compareUnsigned(checkpointTs, safePoint) < 0
        ? CdcErrors.checkpointCollected(checkpointTs, safePoint)
        : null;
  }

  /** Asks PD, then either runs {@code onPassed} or ends the subscription. */
  void verify(Subscription subscription, long checkpointTs, Runnable onPassed) {
    if (checkpointTs == 0) {
      onPassed.run();
      return;
    }
    synchronized (this) {
      waiters.add(new Waiter(subscription, checkpointTs, onPassed));
      if (requestInFlight) {
        return;
      }
      requestInFlight = true;
    }
    request();
  }

  private void request() {
    List<Waiter> covered;
    synchronized (this) {
      waiters.removeIf(waiter -> waiter.subscription().hasEnded());
      covered = List.copyOf(waiters);
      waiters.clear();
      requestInFlight = !covered.isEmpty();
    }
    if (covered.isEmpty()) {
      return;
    }
    Async.whenComplete(
        pd.newest(),
        (safePoints, failure) -> {
          if (safePoints == null) {
            LOG.debug("cdc failed to get the GC safe point from PD", failure);
            synchronized (this) {
              waiters.addAll(covered);
            }
            timers.after(RETRY_NANOS, this::request);
          } else {
            latest = safePoints;
            covered.forEach(this::decide);
            request();
          }
        });
  }

  private void decide(Waiter waiter) {
    Subscription subscription = waiter.subscription();
    Error refusal = refusal(subscription, waiter.checkpointTs());
    if (refusal == null) {
      waiter.onPassed().run();
      return;
    }
    LOG.atWarn()
        .addKeyValue("region_id", subscription.id().regionId())
        .addKeyValue("checkpoint_ts", Long.toUnsignedString(waiter.checkpointTs()))
        .log("cdc checkpoint is below the GC safe point; subscription refused");
    subscription.end(refusal);
  }
}
