package io.rutile.server.resolvedts;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import java.util.function.Supplier;

/**
 * When rounds begin. One for all regions comes some time after the end of the last one, and sooner
 * when somebody waits; in between, those who follow some regions have rounds of their own. Safe for
 * use by any thread; a round that was begun ends with {@link #ended}.
 */
final class RoundTimes implements AutoCloseable {
  /** Between two rounds for all regions at least, when somebody waits for the next one. */
  private static final long HURRIED_NANOS = 5_000_000_000L;

  private static final long NEVER = Long.MAX_VALUE;

  private final Clock clock;
  private final Timers timers;
  private final Supplier<ResolvedTsSettings> settings;
  private final Followers followers;
  private final Runnable round;
  private Timers.Timeout next = () -> false;
  private long nextNanos;
  private boolean closed;

  /** Whether the round that runs is for all regions. */
  private boolean isForAll;

  /** End of the last round for all regions, and when the next one is due. */
  private long endedNanos;

  private long dueNanos;

  RoundTimes(
      Clock clock,
      Timers timers,
      Supplier<ResolvedTsSettings> settings,
      Followers followers,
      Runnable round) {
    this.clock = clock;
    this.timers = timers;
    this.settings = settings;
    this.followers = followers;
    this.round = round;
  }

  synchronized void start() {
    isForAll = true;
    ended();
  }

  synchronized void ended() {
    if (isForAll) {
      isForAll = false;
      endedNanos = clock.monotonicNanos();
      dueNanos = endedNanos + settings.get().advanceInterval().toNanos();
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
    long wait = followers.isEmpty() ? NEVER : followers.interval().toNanos();
    return settings.get().enabled()
        ? Math.min(wait, Math.max(0, dueNanos - clock.monotonicNanos()))
        : wait;
  }

  /** Whether the round that begins now is for all regions, not only for those that are followed. */
  synchronized boolean beginForAll() {
    isForAll = settings.get().enabled() && clock.monotonicNanos() - dueNanos >= 0;
    return isForAll;
  }

  /** Somebody reads above a safe timestamp: the next round begins 5 s after the last one. */
  synchronized void hurry() {
    long sooner = endedNanos + HURRIED_NANOS;
    if (sooner - dueNanos < 0) {
      dueNanos = sooner;
      reschedule();
    }
  }

  /** Somebody follows a region that nobody did: the next round comes as soon as he wants it. */
  synchronized void onFollowed() {
    reschedule();
  }

  /** Never postpones the next round, or a steady flow of new subscriptions would starve it. */
  private void reschedule() {
    boolean sooner = nextNanos == NEVER || waitNanos() < nextNanos - clock.monotonicNanos();
    if (sooner && next.cancel()) {
      schedule();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    next.cancel();
  }
}
