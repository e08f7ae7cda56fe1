package io.rutile.base.clock;

import java.time.Duration;

/**
 * The ticks of a Raft loop. They are never closer than a period, however late one is: a leader's
 * lease rests on voters that hold still for so many ticks after its last word.
 *
 * <p>Owned by: the loop's thread.
 */
public final class Ticker {
  private final Clock clock;
  private final long periodNanos;
  private long nextNanos;

  /** The first tick comes a period from now. */
  public Ticker(Clock clock, Duration period) {
    this.clock = clock;
    this.periodNanos = period.toNanos();
    restart();
  }

  /** The next tick comes a period from now. */
  public void restart() {
    nextNanos = clock.monotonicNanos() + periodNanos;
  }

  /** When the next tick is due, monotonic. */
  public long nextNanos() {
    return nextNanos;
  }

  /** Whether a tick is due; if so it counts as done now. */
  public boolean take() {
    boolean due = clock.monotonicNanos() - nextNanos >= 0;
    if (due) {
      restart();
    }
    return due;
  }
}
