package io.rutile.server.resolvedts;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import java.util.function.Supplier;

/**
 * Schedules the rounds that advance the resolved ts. A full round, which covers all regions, starts
 * one interval after the previous full round ended, or sooner if a read is waiting. In between, the
 * regions that have {@link ResolvedTsSubscribers} get extra rounds. Thread-safe; every round that
 * starts must call {@link #onRoundEnded}.
 */
final class RoundScheduler implements AutoCloseable {
  /** The interval between rounds for all regions when a read is waiting. */
  private static final long EARLY_ROUND_NANOS = 5_000_000_000L;

  private static final long NEVER = Long.MAX_VALUE;

  private final Clock clock;
  private final Timers timers;
  private final Supplier<ResolvedTsSettings> settings;
  private final ResolvedTsSubscribers subscribers;
  private final Runnable round;
  private Timers.Timeout next = () -> false;
  private long nextNanos;
  private boolean closed;

  private boolean isFullRound;

  /** End of the last round for all regions, and when the next one is due. */
  private long fullRoundEndedNanos;

  private long fullRoundDueNanos;

  RoundScheduler(
      Clock clock,
      Timers timers,
      Supplier<ResolvedTsSettings> settings,
      ResolvedTsSubscribers subscribers,
      Runnable round) {
    this.clock = clock;
    this.timers = timers;
    this.settings = settings;
    this.subscribers = subscribers;
    this.round = round;
  }

  synchronized void start() {
    isFullRound = true;
    onRoundEnded();
  }

  synchronized void onRoundEnded() {
    if (isFullRound) {
      isFullRound = false;
      fullRoundEndedNanos = clock.monotonicNanos();
      fullRoundDueNanos = fullRoundEndedNanos + settings.get().advanceInterval().toNanos();
    }
    schedule();
  }

  private void schedule() {
    if (closed) {
      return;
    }
    long wait = waitNanos();
    nextNanos = wait == NEVER ? NEVER : clock.monotonicNanos() + wait;
    next = wait == NEVER ? () -> true : timers.after(wait, round);
  }

  private long waitNanos() {
    long wait = subscribers.isEmpty() ? NEVER : subscribers.interval().toNanos();
    return settings.get().enabled()
        ? Math.min(wait, Math.max(0, fullRoundDueNanos - clock.monotonicNanos()))
        : wait;
  }

  /** Starts a round. Returns true if it is for all regions, false if only for subscribed ones. */
  synchronized boolean beginRound() {
    isFullRound = settings.get().enabled() && clock.monotonicNanos() - fullRoundDueNanos >= 0;
    return isFullRound;
  }

  /** Called for a read above a safe ts. The next round then starts within 5 s of the last one. */
  synchronized void requestEarlyRound() {
    long earlyDueNanos = fullRoundEndedNanos + EARLY_ROUND_NANOS;
    if (earlyDueNanos - fullRoundDueNanos < 0) {
      fullRoundDueNanos = earlyDueNanos;
      reschedule();
    }
  }

  /**
   * Called when a region gets a new subscriber. The next round then starts within {@link
   * ResolvedTsSubscribers#interval}.
   */
  synchronized void onSubscribed() {
    reschedule();
  }

  /**
   * Moves the next round earlier if possible. It is never postponed, or a steady flow of new
   * subscriptions would starve it.
   */
  private void reschedule() {
    boolean isEarlier = nextNanos == NEVER || waitNanos() < nextNanos - clock.monotonicNanos();
    if (isEarlier && next.cancel()) {
      schedule();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    next.cancel();
  }
}
