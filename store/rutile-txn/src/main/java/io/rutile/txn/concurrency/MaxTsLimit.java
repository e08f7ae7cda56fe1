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
 * An upper bound on the timestamps that the TSO can have issued: the last sample, plus the time
 * since. A request with a larger timestamp would raise max_ts into the future and make every later
 * commit wait for it, so it is rejected.
 *
 * <p>The last sample may be old, and the TSO's clock may have jumped since. So such a timestamp
 * first triggers a new sample and gets a retryable error. It is rejected permanently only if the
 * new sample shows that the TSO cannot have issued it.
 *
 * <p>Thread-safe. There is no limit before the first sample.
 */
final class MaxTsLimit {
  /** How far the TSO's clock may run ahead of this store's between two samples, in exact checks. */
  static final Duration EXACT_TOLERANCE = Duration.ofSeconds(3);

  /**
   * A TSO sample.
   *
   * @param atNanos the time at which it was requested
   * @param disproved the lowest timestamp that it showed to be invalid, or MAX for none
   */
  private record Sample(long physicalMillis, long atNanos, long disproved) {}

  private final Clock clock;
  private final long maxDriftMillis;
  private volatile @Nullable Sample sample;
  private volatile Runnable requestSample = () -> {};

  /** The lowest timestamp that exceeded the limit and awaits the next sample, or MAX for none. */
  private final AtomicLong doubted = new AtomicLong(TimeStamp.MAX);

  MaxTsLimit(Clock clock, Duration maxDrift) {
    this.clock = clock;
    this.maxDriftMillis = maxDrift.toMillis();
  }

  /** Sets the callback that requests a new sample. */
  void onDoubt(Runnable callback) {
    requestSample = callback;
  }

  /**
   * Starts a TSO sample; pass the TSO's timestamp to the returned consumer. The sample is dated to
   * the request, since the response can take seconds, and timestamps issued meanwhile are valid. A
   * sample can show a timestamp to be invalid only if that timestamp exceeded the limit before the
   * sample started.
   */
  LongConsumer beginSample() {
    long askedNanos = clock.monotonicNanos();
    long suspect = doubted.getAndSet(TimeStamp.MAX);
    return timestamp -> {
      long physical = TimeStamp.physicalMillis(timestamp);
      Sample before = sample;
      if (before == null || physical >= before.physicalMillis()) {
        boolean possible =
            TimeStamp.physicalMillis(suspect) <= physical + EXACT_TOLERANCE.toMillis();
        sample = new Sample(physical, askedNanos, possible ? TimeStamp.MAX : suspect);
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
    long passed = TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - last.atNanos());
    long allowance = exact ? EXACT_TOLERANCE.toMillis() : maxDriftMillis;
    long limitMillis = last.physicalMillis() + passed + allowance;
    if (TimeStamp.physicalMillis(timestamp) <= limitMillis) {
      return;
    }
    if (Long.compareUnsigned(timestamp, last.disproved()) >= 0) {
      throw invalid(timestamp, TimeStamp.compose(limitMillis, 0));
    }
    doubted.accumulateAndGet(timestamp, (a, b) -> Long.compareUnsigned(a, b) <= 0 ? a : b);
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
