package io.rutile.pd.schedule;

import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.schedulers.Scheduler;
import java.util.List;

/**
 * Runs one scheduler at an adaptive interval, which grows exponentially while it finds no work.
 *
 * <p>Owned by: the cluster loop.
 */
public final class SchedulerRun {
  private static final long MIN_INTERVAL_NANOS = 10_000_000L;
  private static final long MAX_INTERVAL_NANOS = 5_000_000_000L;
  private static final double BACKOFF_FACTOR = 1.3;

  private Scheduler scheduler;
  private long intervalNanos = MIN_INTERVAL_NANOS;
  private long nextNanos;
  private long pausedUntilNanos;
  private String status = "pending";
  private String summary = "";
  private long diagnosedNanos;

  SchedulerRun(Scheduler scheduler, long nowNanos) {
    this.scheduler = scheduler;
    this.nextNanos = nowNanos;
    this.pausedUntilNanos = nowNanos;
  }

  public String name() {
    return scheduler.name();
  }

  Scheduler scheduler() {
    return scheduler;
  }

  /** Replaces the scheduler with a reconfigured instance. */
  void replace(Scheduler changed) {
    scheduler = changed;
  }

  /**
   * The diagnostic status, as in TiKV's PD: {@code scheduling}, {@code pending} if its operators
   * cannot start, {@code normal} if there is nothing to do, {@code paused} or {@code halted}.
   */
  public String status(long nowNanos, boolean halted) {
    return halted ? "halted" : isPaused(nowNanos) ? "paused" : status;
  }

  /** Why the last run started no operator; empty if it started one. */
  public String summary() {
    return summary;
  }

  /** The monotonic time of the last run. */
  public long diagnosedNanos() {
    return diagnosedNanos;
  }

  public boolean isPaused(long nowNanos) {
    return nowNanos - pausedUntilNanos < 0;
  }

  public void pause(long nowNanos, long nanos) {
    pausedUntilNanos = nowNanos + nanos;
  }

  void runWhenDue(Planning planning) {
    long now = planning.image().nowNanos();
    if (now - nextNanos < 0 || isPaused(now)) {
      return;
    }
    Proposal proposal = scheduler.propose(planning);
    boolean started = false;
    String lastRejection = null;
    for (List<Operator> group : proposal.groups()) {
      String rejection = planning.operators().add(planning.image(), group);
      started |= rejection == null;
      lastRejection = rejection == null ? lastRejection : rejection;
    }
    diagnosedNanos = now;
    status = started ? "scheduling" : lastRejection == null ? "normal" : "pending";
    summary = started ? "" : lastRejection == null ? proposal.reason() : lastRejection;
    intervalNanos =
        started
            ? MIN_INTERVAL_NANOS
            : (long) Math.min(MAX_INTERVAL_NANOS, intervalNanos * BACKOFF_FACTOR);
    nextNanos = now + intervalNanos;
  }
}
