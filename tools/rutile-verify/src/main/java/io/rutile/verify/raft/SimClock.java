package io.rutile.verify.raft;

import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/** A virtual clock and event queue. Events run in time order, and in FIFO order at equal times. */
final class SimClock {
  private record Event(long time, long sequence, Runnable action) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::time).thenComparingLong(Event::sequence));

  private long now;
  private long nextSequence;

  long now() {
    return now;
  }

  void after(long delay, Runnable action) {
    events.add(new Event(now + delay, nextSequence++, action));
  }

  /**
   * Runs the next event if it is due by {@code deadline}.
   *
   * @return false if no event is due
   */
  boolean step(long deadline) {
    @Nullable Event next = events.peek();
    if (next == null || next.time() > deadline) {
      now = Math.max(now, deadline);
      return false;
    }
    events.remove();
    now = next.time();
    next.action().run();
    return true;
  }
}
