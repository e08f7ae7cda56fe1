package io.rutile.cdc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.base.gap.LogGap;
import io.rutile.proto.cdcpb.Error;
import io.rutile.txn.gc.SafePoints;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies that an incremental scan has sent every change since its checkpoint.
 *
 * <p>No store runs GC beyond the safe point in PD, so a scan is complete if that safe point is
 * still at or below the scan's checkpoint after the scan has finished. The store's own copy of the
 * safe point is not sufficient, because a previous leader may have seen a newer safe point. Scans
 * that finish together share a request to PD.
 *
 * <p>Checkpoint 0 asks for whatever history GC has left, and needs no safe point check.
 *
 * <p>A watch (a subscription of the Java client) is also refused if its range has a {@link LogGap},
 * which is a change that bypassed CDC, after its checkpoint. If a gap is recorded too late for this
 * check, the watch is already registered by then, and {@link ChangeFeeds#onGap} ends it. TiCDC's
 * changefeeds ignore gaps, as they do on TiKV. Thread-safe.
 */
final class HistoryCheck {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryCheck.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private record Waiter(Subscription subscription, long checkpointTs, Runnable onPassed) {}

  private record PdResponse(SafePoints safePoints, List<LogGap> gaps) {}

  private final SafePoints.Source pd;
  private final LongFunction<CompletionStage<List<LogGap>>> gaps;
  private final Timers timers;
  private final List<Waiter> waiters = new ArrayList<>();
  private boolean requestInFlight;
  private volatile SafePoints latest = SafePoints.ofCluster(0);

  HistoryCheck(
      SafePoints.Source pd, LongFunction<CompletionStage<List<LogGap>>> gaps, Timers timers) {
    this.pd = pd;
    this.gaps = gaps;
    this.timers = timers;
  }

  /** Returns an error if the checkpoint is already known to be too old, otherwise null. */
  @Nullable Error checkCachedSafePoint(Subscription subscription, long checkpointTs) {
    // Keyspaces have their own safe points, and the requested range may extend beyond the region.
    byte[] regionStart = subscription.region().getStartKey().toByteArray();
    byte[] regionEnd = subscription.region().getEndKey().toByteArray();
    KeyRange range = subscription.range();
    long safePoint =
        latest.forRange(
            Bytes.compare(range.start(), regionStart) > 0 ? range.start() : regionStart,
            Bytes.smallerEnd(range.end(), regionEnd));
    return checkpointTs != 0 && Long.compareUnsigned(checkpointTs, safePoint) < 0
        ? CdcErrors.checkpointBelowSafePoint(checkpointTs, safePoint)
        : null;
  }

  /** Asks PD, then either runs {@code onPassed} or ends the subscription. */
  void verify(Subscription subscription, long checkpointTs, Runnable onPassed) {
    if (checkpointTs == 0 && !subscription.isWatch()) {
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
    List<Waiter> batch;
    synchronized (this) {
      waiters.removeIf(waiter -> waiter.subscription().hasEnded());
      batch = List.copyOf(waiters);
      waiters.clear();
      requestInFlight = !batch.isEmpty();
    }
    if (batch.isEmpty()) {
      return;
    }
    Async.whenComplete(
        pd.newest().thenCombine(gapsFor(batch), PdResponse::new),
        (response, failure) -> {
          if (response == null) {
            LOG.debug("cdc failed to get the GC safe point or the gaps from PD", failure);
            synchronized (this) {
              waiters.addAll(batch);
            }
            timers.after(RETRY_NANOS, this::request);
          } else {
            latest = response.safePoints();
            batch.forEach(waiter -> completeWaiter(waiter, response.gaps()));
            request();
          }
        });
  }

  private CompletionStage<List<LogGap>> gapsFor(List<Waiter> batch) {
    return batch.stream()
        .filter(waiter -> waiter.subscription().isWatch())
        .map(Waiter::checkpointTs)
        .min(Long::compareUnsigned)
        .map(gaps::apply)
        .orElseGet(() -> CompletableFuture.completedFuture(List.of()));
  }

  private static boolean isAffectedBy(Waiter waiter, LogGap gap) {
    return waiter.subscription().isWatch()
        && Long.compareUnsigned(gap.endTs(), waiter.checkpointTs()) > 0
        && gap.range().overlaps(waiter.subscription().range());
  }

  private void completeWaiter(Waiter waiter, List<LogGap> recordedGaps) {
    Subscription subscription = waiter.subscription();
    Error error = checkCachedSafePoint(subscription, waiter.checkpointTs());
    if (error == null) {
      recordedGaps.stream()
          .filter(gap -> isAffectedBy(waiter, gap))
          .findFirst()
          .ifPresentOrElse(
              gap -> subscription.end(CdcErrors.missedChanges(gap.describeStart())),
              waiter.onPassed());
      return;
    }
    LOG.atWarn()
        .addKeyValue("region_id", subscription.id().regionId())
        .addKeyValue("checkpoint_ts", Long.toUnsignedString(waiter.checkpointTs()))
        .log("cdc checkpoint is below the GC safe point; subscription refused");
    subscription.end(error);
  }
}
