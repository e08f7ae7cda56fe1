package io.rutile.txn.groups;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * How much processor time background work may take. Time that is taken is paid for afterwards: who
 * comes while there is a debt waits until it is paid back. The rate falls from its limit to one
 * processor while the whole store takes 60 to 70 % of the machine, and recovers by a tenth at a
 * time. Rules and figures are TiKV's.
 *
 * <p>Time is taken from the clock: a task that waits for the disk pays for that, too. Safe for use
 * by any thread.
 */
final class BackgroundQuota {
  private static final int WAITING_MAX = 10_000;
  private static final double TIGHTEN_FROM = 0.6;
  private static final double TIGHTEST_FROM = 0.7;
  private static final double RECOVERY = 1.1;
  private static final double LEEWAY = 0.9;
  private static final double PERCENT = 100;
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final Clock clock;
  private final Timers timers;
  private final double cores;
  private final AtomicInteger waiting = new AtomicInteger();
  private final CompatCounter.Child taken;

  /** The most that the rate may be, in processors; guarded by this, as all below. */
  private double most;

  private double rate;
  private double savedNanos;
  private long filledNanos;

  BackgroundQuota(Clock clock, Timers timers, int cores, MetricRegistry metrics) {
    this.clock = clock;
    this.timers = timers;
    this.cores = cores;
    this.filledNanos = clock.monotonicNanos();
    this.taken =
        metrics
            .counter(
                "tikv_resource_control_background_resource_consumption",
                "CPU time used by background tasks, in microseconds",
                "type")
            .labels("cpu");
    setLimit(0);
    metrics
        .gauge(
            "tikv_resource_control_background_quota_limiter",
            "CPU quota of background tasks, in percent of one core",
            "type")
        .labels("cpu")
        .callback(() -> rate() * PERCENT);
  }

  /** Processors that may be taken. */
  synchronized double rate() {
    return rate;
  }

  /**
   * @param percent of the machine that it may take, 0 for as much as there is
   */
  synchronized void setLimit(long percent) {
    double share = percent <= 0 ? 1 : percent / PERCENT;
    double changed = cores * Math.min(share, TIGHTEST_FROM);
    if (changed != most) {
      most = changed;
      rate = changed;
    }
  }

  synchronized void adjust(double load) {
    double least = Math.min(1, most);
    if (load > TIGHTEN_FROM) {
      double pressure = Math.min(1, (load - TIGHTEN_FROM) / (TIGHTEST_FROM - TIGHTEN_FROM));
      rate = Math.min(rate, most + (least - most) * pressure);
    } else if (rate < LEEWAY * most && load < LEEWAY * TIGHTEN_FROM) {
      rate = Math.min(most, rate * RECOVERY);
    } else {
      rate = most;
    }
  }

  boolean admit(Runnable step) {
    long delay = delayNanos();
    if (delay == 0) {
      step.run();
      return true;
    }
    if (waiting.incrementAndGet() > WAITING_MAX) {
      waiting.decrementAndGet();
      return false;
    }
    timers.after(
        delay,
        () -> {
          waiting.decrementAndGet();
          step.run();
        });
    return true;
  }

  Runnable metered(Runnable task) {
    return () -> {
      long began = clock.monotonicNanos();
      try {
        task.run();
      } finally {
        take(clock.monotonicNanos() - began);
      }
    };
  }

  private synchronized void take(long nanos) {
    taken.add(TimeUnit.NANOSECONDS.toMicros(nanos));
    fill();
    savedNanos -= nanos;
  }

  private synchronized long delayNanos() {
    fill();
    return savedNanos >= 0 ? 0 : (long) Math.ceil(-savedNanos / rate);
  }

  /** What was not taken is saved for a second at most. */
  private void fill() {
    long now = clock.monotonicNanos();
    savedNanos = Math.min(rate * SECOND, savedNanos + (now - filledNanos) * rate);
    filledNanos = now;
  }
}
