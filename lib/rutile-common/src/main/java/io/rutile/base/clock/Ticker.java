package io.rutile.base.clock;

import java.time.Duration;

/**
 * Schedules the ticks of a Raft loop. Ticks are always at least a period apart, even after a late
 * one: a leader's lease relies on voters not electing another leader for a certain number of ticks
 * after its last message.
 *
 * <p>Owned by: the loop's thread.
 */
public final class Ticker {
  private final Clock clock;
  private final long periodNanos;
  private long nextNanos;

  /** The first tick is due one period from now. */
  public Ticker(Clock clock, Duration period) {
    this.clock = clock;
    this.periodNanos = period.toNanos();
    restart();
  }

  /** Postpones the next tick to one period from now. */
  public void restart() {
    nextNanos = clock.monotonicNanos() + periodNanos;
  }

  /** The monotonic time of the next tick. */
  public long nextNanos() {
    return nextNanos;
  }

  /** Consumes a tick if one is due. */
  public boolean tryTick() {
    boolean due = clock.monotonicNanos() - nextNanos >= 0;
    if (due) {
      restart();
    }
    return due;
  }
}
