package io.rutile.store.disk;

import io.rutile.base.clock.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks a store's disk operations in flight. A hung disk reports no error, so only the age of its
 * oldest operation reveals it. Thread-safe; never waits for the disk.
 */
public final class DiskActivity {
  public enum Io {
    /** A write and sync of the Raft log. */
    LOG,
    /** A write to the data engine. */
    DATA,
    /** A sync of the data engine, which clients rarely wait for and which compactions can delay. */
    DATA_SYNC
  }

  private final Clock clock;
  private final SlowScore slowScore;

  /** When the operations in flight began, oldest first, for each kind. */
  private final List<ArrayDeque<Long>> inFlight = new ArrayList<>();

  /** Creates a tracker. Log writes of at least {@code slowThreshold} raise the slow score. */
  public DiskActivity(Clock clock, Duration slowThreshold) {
    this.clock = clock;
    this.slowScore = new SlowScore(slowThreshold.toNanos(), clock.monotonicNanos());
    for (Io _ : Io.values()) {
      inFlight.add(new ArrayDeque<>());
    }
  }

  public void run(Io io, Runnable operation) {
    long startNanos = begin(io);
    try {
      operation.run();
    } finally {
      end(io, startNanos);
    }
  }

  /** Records the start of an operation, and returns the start time to pass to {@link #end}. */
  public synchronized long begin(Io io) {
    long now = clock.monotonicNanos();
    inFlight.get(io.ordinal()).add(now);
    return now;
  }

  public synchronized void end(Io io, long startNanos) {
    inFlight.get(io.ordinal()).removeFirstOccurrence(startNanos);
    if (io == Io.LOG) {
      long now = clock.monotonicNanos();
      slowScore.onWrite(now, now - startNanos);
    }
  }

  /** Age of the oldest operation of this kind in flight, 0 if there is none. */
  public synchronized long pendingNanos(Io io) {
    Long oldest = inFlight.get(io.ordinal()).peek();
    return oldest == null ? 0 : clock.monotonicNanos() - oldest;
  }

  /** Age of the oldest write in flight to the Raft log or the data engine, 0 if there is none. */
  public long pendingWriteNanos() {
    return Math.max(pendingNanos(Io.LOG), pendingNanos(Io.DATA));
  }

  /** Running total of the time spent in slow log writes. */
  public synchronized long slowWriteNanos() {
    return slowScore.slowWriteNanos();
  }

  synchronized boolean hasRecurringSlowWrites() {
    return slowScore.hasRecurringSlowWrites(clock.monotonicNanos());
  }

  /** Returns the slow score, from 1 (healthy) to 100. */
  public synchronized int slowScore() {
    return slowScore.value(clock.monotonicNanos(), pendingWriteNanos());
  }
}
