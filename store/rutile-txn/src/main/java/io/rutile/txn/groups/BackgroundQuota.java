package io.rutile.txn.groups;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the CPU time of background work with a token bucket. The work runs in short steps, whose
 * time is charged afterwards, and steps queue while the balance is negative. An estimate is charged
 * in advance for each step, so that the queue is not released all at once.
 *
 * <p>Two limits apply. TiKV's limit covers the background jobs of resource groups: it falls to one
 * core as the store's CPU usage rises from 60% to 70% of the machine, and recovers by 10% at a
 * time. The {@linkplain #setPacingLimit pacing limit} is set while foreground requests are slow,
 * and also covers GC and backups.
 *
 * <p>Elapsed time is charged, so a step's cost includes disk waits. Thread-safe.
 */
public final class BackgroundQuota {
  private static final int MAX_WAITING = 10_000;
  private static final double THROTTLE_START_LOAD = 0.6;
  private static final double THROTTLE_FULL_LOAD = 0.7;
  private static final double RECOVERY_FACTOR = 1.1;
  private static final double HYSTERESIS = 0.9;
  private static final double PERCENT = 100;
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** The minimum cost of a step, which covers its thread handoffs. */
  private static final long MIN_STEP_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

  /** Under a pacing limit, unused time accumulates for at most this long. */
  private static final long PACED_BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * Under a pacing limit, a negative balance is repaid and the queue drains within this time, so
   * that clients do not time out.
   */
  private static final long PACED_MAX_WAIT_NANOS = 5 * SECOND;

  private static final int ESTIMATE_WEIGHT = 8;

  private final Clock clock;
  private final Timers timers;
  private final double cores;
  private final CompatCounter.Child consumed;

  /** The pacing limit in cores; 0 for none. */
  private volatile double pacingLimit;

  /**
   * The waiting steps of client requests, and below, of the store's own jobs. The two queues are
   * served alternately, so that neither starves. Guarded by {@code this}, like the following
   * fields.
   */
  private final Queue<Runnable> requests = new ArrayDeque<>();

  private final Queue<Runnable> jobs = new ArrayDeque<>();
  private boolean jobIsNext;
  private double estimateNanos = MIN_STEP_NANOS;
  private double prepaidNanos;
  private long lastReleaseNanos;

  /** The maximum rate, in cores. */
  private double maxRate;

  private double rate;
  private double balanceNanos;
  private long lastRefillNanos;

  BackgroundQuota(Clock clock, Timers timers, int cores, MetricRegistry metrics) {
    this.clock = clock;
    this.timers = timers;
    this.cores = cores;
    this.lastRefillNanos = clock.monotonicNanos();
    this.consumed =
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
        .setSource(() -> rate() * PERCENT);
  }

  /** Returns the current limit in cores. */
  synchronized double rate() {
    return isPaced() ? Math.min(rate, pacingLimit) : rate;
  }

  /** Sets the pacing limit in cores; 0 removes it. */
  public synchronized void setPacingLimit(double cores) {
    refill();
    pacingLimit = cores;
  }

  public boolean isPaced() {
    return pacingLimit > 0;
  }

  /**
   * @param percent the percentage of the machine that background work may use; 0 for the maximum
   */
  synchronized void setLimit(long percent) {
    double share = percent <= 0 ? 1 : percent / PERCENT;
    double newMaxRate = cores * Math.min(share, THROTTLE_FULL_LOAD);
    if (newMaxRate != maxRate) {
      maxRate = newMaxRate;
      rate = newMaxRate;
    }
  }

  synchronized void adjust(double load) {
    double minRate = Math.min(1, maxRate);
    if (load > THROTTLE_START_LOAD) {
      double pressure =
          Math.min(1, (load - THROTTLE_START_LOAD) / (THROTTLE_FULL_LOAD - THROTTLE_START_LOAD));
      rate = Math.min(rate, maxRate + (minRate - maxRate) * pressure);
    } else if (rate < HYSTERESIS * maxRate && load < HYSTERESIS * THROTTLE_START_LOAD) {
      rate = Math.min(maxRate, rate * RECOVERY_FACTOR);
    } else {
      rate = maxRate;
    }
  }

  /** Runs a request's step now or queues it. Returns false if the queue is full. */
  public boolean admit(Runnable step) {
    return admit(requests, step);
  }

  /**
   * Returns an executor that runs the steps of one of the store's own jobs on a pool, throttled
   * while a pacing limit is set.
   */
  public Executor pacedExecutor(TaskPool pool) {
    return step -> {
      if (!isPaced() || !admit(jobs, () -> pool.resume(Priority.LOW, metered(step)))) {
        pool.resume(Priority.LOW, step);
      }
    };
  }

  /** Charges a blocking job for its work, and completes when it may continue. */
  public CompletableFuture<Void> chargeAndWait(long nanos) {
    CompletableFuture<Void> ready = new CompletableFuture<>();
    if (isPaced()) {
      charge(nanos);
      if (admit(jobs, () -> ready.complete(null))) {
        return ready;
      }
    }
    ready.complete(null);
    return ready;
  }

  private boolean admit(Queue<Runnable> queue, Runnable step) {
    synchronized (this) {
      if (waiting() > 0 || delayNanos() > 0) {
        if (queue.size() >= MAX_WAITING) {
          return false;
        }
        queue.add(step);
        if (waiting() == 1) {
          lastReleaseNanos = clock.monotonicNanos();
          releaseLater();
        }
        return true;
      }
      prepay();
    }
    step.run();
    return true;
  }

  private void release() {
    List<Runnable> due = new ArrayList<>();
    synchronized (this) {
      while (waiting() > 0 && delayNanos() == 0) {
        prepay();
        lastReleaseNanos = clock.monotonicNanos();
        boolean isJob = requests.isEmpty() || (jobIsNext && !jobs.isEmpty());
        due.add((isJob ? jobs : requests).remove());
        jobIsNext = !isJob;
      }
      if (waiting() > 0) {
        releaseLater();
      }
    }
    due.forEach(Runnable::run);
  }

  private int waiting() {
    return requests.size() + jobs.size();
  }

  /** Rechecks within a second, since the rate or the queue may have grown by then. */
  private void releaseLater() {
    timers.after(Math.min(SECOND, delayNanos()), this::release);
  }

  /** The time until the next step may start. */
  private long delayNanos() {
    refill();
    long delay = (long) Math.ceil(-balanceNanos / rate());
    if (isPaced() && waiting() > 0) {
      delay =
          Math.min(delay, lastReleaseNanos + PACED_MAX_WAIT_NANOS / waiting() - lastRefillNanos);
    }
    return Math.max(0, delay);
  }

  private void prepay() {
    balanceNanos -= estimateNanos;
    prepaidNanos += estimateNanos;
  }

  /** Wraps a task so that its running time is charged. */
  public Runnable metered(Runnable task) {
    return metered(task, () -> 0);
  }

  /**
   * @param suspendedNanos the time for which the task was suspended, which is not charged
   */
  public Runnable metered(Runnable task, LongSupplier suspendedNanos) {
    return () -> {
      long startNanos = clock.monotonicNanos();
      try {
        task.run();
      } finally {
        charge(clock.monotonicNanos() - startNanos - suspendedNanos.getAsLong());
      }
    };
  }

  private synchronized void charge(long nanos) {
    consumed.add(TimeUnit.NANOSECONDS.toMicros(nanos));
    refill();
    long cost = Math.max(nanos, MIN_STEP_NANOS);
    double refund = Math.min(prepaidNanos, estimateNanos);
    prepaidNanos -= refund;
    balanceNanos += refund - cost;
    estimateNanos += (Math.min(cost, SECOND) - estimateNanos) / ESTIMATE_WEIGHT;
  }

  private void refill() {
    long now = clock.monotonicNanos();
    double cores = rate();
    balanceNanos += (now - lastRefillNanos) * cores;
    balanceNanos =
        isPaced()
            ? Math.clamp(balanceNanos, -cores * PACED_MAX_WAIT_NANOS, cores * PACED_BURST_NANOS)
            : Math.min(balanceNanos, cores * SECOND);
    lastRefillNanos = now;
  }
}
