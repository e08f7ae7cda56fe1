package io.rutile.region;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.base.rate.RateLimiter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Throttles writes to a number of bytes per second by delaying them; none is rejected. Without a
 * limit, a write costs one volatile read. Thread-safe.
 */
public final class WriteQuota implements RaftKv {
  private final RaftKv raftKv;
  private final RateLimiter limiter;
  private final Timers timers;
  private volatile long bytesPerSecond;
  private volatile long delayLimitNanos;

  public WriteQuota(RaftKv raftKv, Clock clock, Timers timers) {
    this.raftKv = raftKv;
    this.limiter = new RateLimiter(() -> bytesPerSecond, clock);
    this.timers = timers;
  }

  /** Sets the limit in bytes per second (0 for none), and the maximum delay of one write. */
  public void setLimit(long bytes, long maxDelayNanos) {
    bytesPerSecond = bytes;
    delayLimitNanos = maxDelayNanos;
  }

  @Override
  public CompletionStage<RegionSnapshot> snapshot(RegionContext context, ReadGuard guard) {
    return raftKv.snapshot(context, guard);
  }

  @Override
  public @Nullable RowCacheReader rowCacheReader(RegionContext context) {
    return raftKv.rowCacheReader(context);
  }

  @Override
  public Throwable onReadFailure(long regionId, Throwable failure) {
    return raftKv.onReadFailure(regionId, failure);
  }

  @Override
  public CompletionStage<Void> setFlashback(RegionContext context, long startTs) {
    return raftKv.setFlashback(context, startTs);
  }

  @Override
  public CompletionStage<Applied> propose(
      RegionContext context, WriteBatchData data, Runnable onProposed) {
    long delay = bytesPerSecond == 0 ? 0 : limiter.reserveOnCredit(bytes(data), delayLimitNanos);
    if (delay <= 0) {
      return raftKv.propose(context, data, onProposed);
    }
    CompletableFuture<Applied> done = new CompletableFuture<>();
    timers.after(
        delay,
        () ->
            Async.whenComplete(
                raftKv.propose(context, data, onProposed),
                (applied, failure) -> {
                  if (failure == null) {
                    done.complete(applied);
                  } else {
                    done.completeExceptionally(failure);
                  }
                }));
    return done;
  }

  private static long bytes(WriteBatchData data) {
    long bytes = 0;
    for (Modify modify : data.modifies()) {
      bytes += modify.sizeBytes();
    }
    return bytes;
  }
}
