package io.rutile.txn.concurrency;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.ErrorCategory;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An upper bound on the timestamps that the TSO can have issued: the timestamp last sampled from
 * the TSO, plus the time elapsed since. A request with a larger timestamp would raise max_ts into
 * the future and make every later commit wait for it, so it is rejected.
 *
 * <p>The last sample may be old, and the TSO's clock may have jumped since. So a request above the
 * limit first triggers a new sample and gets a retryable error. It is rejected permanently only if
 * the new sample shows that the TSO cannot have issued its timestamp.
 *
 * <p>Thread-safe. There is no limit before the first sample.
 */
final class MaxTsLimit {
  /** How far the TSO's clock may run ahead of this store's between two samples, in exact checks. */
  static final Duration EXACT_TOLERANCE = Duration.ofSeconds(3);

  /**
   * A TSO sample.
   *
   * @param atNanos the time at which the sample was requested
   * @param lowestInvalidTs the lowest request timestamp that the sample proved invalid, or MAX for
   *     none
   */
  private record Sample(long physicalMillis, long atNanos, long lowestInvalidTs) {}

  private final Clock clock;
  private final long maxDriftMillis;
  private volatile @Nullable Sample sample;
  private volatile Runnable requestSample = () -> {};

  /** The lowest timestamp that exceeded the limit and awaits the next sample, or MAX for none. */
  private final AtomicLong lowestUnverifiedTs = new AtomicLong(TimeStamp.MAX);

  MaxTsLimit(Clock clock, Duration maxDrift) {
    this.clock = clock;
    this.maxDriftMillis = maxDrift.toMillis();
  }

  /** Sets the callback that requests a new sample. */
  void onLimitExceeded(Runnable callback) {
    requestSample = callback;
  }

  /**
   * Starts a TSO sample; pass the TSO's timestamp to the returned consumer. The sample's time is
   * that of the request, since the response can take seconds, and timestamps issued meanwhile are
   * valid. A sample can prove a timestamp invalid only if that timestamp exceeded the limit before
   * the sample started.
   */
  LongConsumer beginSample() {
    long requestNanos = clock.monotonicNanos();
    long unverifiedTs = lowestUnverifiedTs.getAndSet(TimeStamp.MAX);
    return timestamp -> {
      long physical = TimeStamp.physicalMillis(timestamp);
      Sample previous = sample;
      if (previous == null || physical >= previous.physicalMillis()) {
        boolean isPlausible =
            TimeStamp.physicalMillis(unverifiedTs) <= physical + EXACT_TOLERANCE.toMillis();
        sample = new Sample(physical, requestNanos, isPlausible ? TimeStamp.MAX : unverifiedTs);
      }
    };
  }

  /** The physical time that the TSO should have reached by now; 0 before the first sample. */
  long estimateMillis() {
    Sample last = sample;
    return last == null
        ? 0
        : last.physicalMillis()
            + TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - last.atNanos());
  }

  void check(long timestamp, boolean exact) {
    Sample last = sample;
    if (last == null) {
      return;
    }
    long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - last.atNanos());
    long allowance = exact ? EXACT_TOLERANCE.toMillis() : maxDriftMillis;
    long limitMillis = last.physicalMillis() + elapsedMillis + allowance;
    if (TimeStamp.physicalMillis(timestamp) <= limitMillis) {
      return;
    }
    if (Long.compareUnsigned(timestamp, last.lowestInvalidTs()) >= 0) {
      throw invalid(timestamp, TimeStamp.compose(limitMillis, 0));
    }
    lowestUnverifiedTs.accumulateAndGet(
        timestamp, (a, b) -> Long.compareUnsigned(a, b) <= 0 ? a : b);
    requestSample.run();
    throw RegionErrors.serverIsBusy("checking the request's timestamp against PD's TSO");
  }

  private static RegionErrorException invalid(long timestamp, long limit) {
    return RegionErrors.message(
        "KV:Storage:InvalidMaxTsUpdate",
        ErrorCategory.CALLER,
        "invalid max_ts update: "
            + Long.toUnsignedString(timestamp)
            + " is ahead of any timestamp that PD can have allocated, limit "
            + Long.toUnsignedString(limit));
  }
}
