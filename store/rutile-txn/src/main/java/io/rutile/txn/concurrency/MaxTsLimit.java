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
 * The largest timestamp that the oracle can have given out by now, as far as this store can tell: a
 * timestamp it saw, moved on by the time that has passed since. A request with a larger one would
 * raise max_ts into the future and make every later commit wait for it, so it is refused.
 *
 * <p>The last look at the oracle may be some time ago, and its clock may have jumped since. So the
 * first time that such a timestamp comes, the oracle is asked, and the client to come again soon;
 * only what the newest timestamp disproves is refused for good.
 *
 * <p>Threads: any. Before the first timestamp is seen there is no limit.
 */
final class MaxTsLimit {
  /**
   * How far the oracle's clock may run ahead of this store's between two looks at it, where no
   * drift is granted.
   */
  static final Duration EXACT_TOLERANCE = Duration.ofSeconds(3);

  /**
   * A look at the oracle.
   *
   * @param atNanos when it began
   * @param disproved the least timestamp that it showed to be impossible then, MAX for none
   */
  private record Seen(long physicalMillis, long atNanos, long disproved) {}

  private final Clock clock;
  private final long maxDriftMillis;
  private volatile @Nullable Seen seen;
  private volatile Runnable oracle = () -> {};

  /** The least timestamp that waits for the next look, MAX for none. */
  private final AtomicLong doubted = new AtomicLong(TimeStamp.MAX);

  MaxTsLimit(Clock clock, Duration maxDrift) {
    this.clock = clock;
    this.maxDriftMillis = maxDrift.toMillis();
  }

  /** Says how to have the oracle looked at soon. */
  void onDoubt(Runnable look) {
    oracle = look;
  }

  /**
   * Begins a look at the oracle, whose timestamp the result takes. It counts as given when it was
   * asked for: answers can take seconds, and timestamps that others got meanwhile are good. A look
   * disproves only what was doubted before it.
   */
  LongConsumer beginLook() {
    long askedNanos = clock.monotonicNanos();
    long suspect = doubted.getAndSet(TimeStamp.MAX);
    return timestamp -> {
      long physical = TimeStamp.physicalMillis(timestamp);
      Seen before = seen;
      if (before == null || physical >= before.physicalMillis()) {
        boolean possible =
            TimeStamp.physicalMillis(suspect) <= physical + EXACT_TOLERANCE.toMillis();
        seen = new Seen(physical, askedNanos, possible ? TimeStamp.MAX : suspect);
      }
    };
  }

  /** The physical time that the TSO should have reached by now; 0 before the first look. */
  long estimateMillis() {
    Seen last = seen;
    return last == null
        ? 0
        : last.physicalMillis()
            + TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - last.atNanos());
  }

  void check(long timestamp, boolean exact) {
    Seen last = seen;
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
    oracle.run();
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
