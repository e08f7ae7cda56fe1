package io.rutile.base.clock;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * A manually advanced clock with timers. Tasks run on the thread that advances the clock, in order
 * of deadline, and in order of submission for equal deadlines.
 */
public final class ManualTimers implements Timers, Clock {
  private static final class Entry implements Timeout {
    private final long dueNanos;
    private final long sequence;
    private final Runnable task;
    private final ManualTimers owner;

    Entry(long dueNanos, long sequence, Runnable task, ManualTimers owner) {
      this.dueNanos = dueNanos;
      this.sequence = sequence;
      this.task = task;
      this.owner = owner;
    }

    @Override
    public boolean cancel() {
      return owner.remove(this);
    }
  }

  private final Queue<Entry> entries =
      new PriorityQueue<>(
          Comparator.<Entry>comparingLong(entry -> entry.dueNanos)
              .thenComparingLong(entry -> entry.sequence));
  private final ManualClock clock;
  private long nextSequence;

  /**
   * @param startWallMillis the initial wall-clock time
   */
  public ManualTimers(long startWallMillis) {
    this.clock = new ManualClock(startWallMillis);
  }

  @Override
  public long wallMillis() {
    return clock.wallMillis();
  }

  @Override
  public long monotonicNanos() {
    return clock.monotonicNanos();
  }

  @Override
  public synchronized Timeout after(long delayNanos, Runnable task) {
    Entry entry = new Entry(monotonicNanos() + Math.max(0, delayNanos), nextSequence++, task, this);
    entries.add(entry);
    return entry;
  }

  /** Advances the clock, running each due task with the clock set to its deadline. */
  public void advanceNanos(long nanos) {
    long targetNanos = monotonicNanos() + nanos;
    for (Entry due = nextDue(targetNanos); due != null; due = nextDue(targetNanos)) {
      due.task.run();
    }
  }

  private synchronized @Nullable Entry nextDue(long targetNanos) {
    Entry first = entries.peek();
    if (first == null || first.dueNanos > targetNanos) {
      moveTo(targetNanos);
      return null;
    }
    moveTo(first.dueNanos);
    return entries.poll();
  }

  private void moveTo(long nanos) {
    clock.advanceNanos(Math.max(0, nanos - clock.monotonicNanos()));
  }

  private synchronized boolean remove(Entry entry) {
    return entries.remove(entry);
  }
}
