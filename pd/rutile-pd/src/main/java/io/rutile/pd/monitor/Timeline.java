package io.rutile.pd.monitor;

import io.rutile.meta.MetaKv;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.stream.Stream;

/**
 * The cluster's events. Operator events have a separate log, so that a rebalance does not push a
 * restart out of the history.
 *
 * <p>Any thread may add an event; the recorder's thread flushes them.
 */
public final class Timeline {
  private static final StoredLog<Event> CLUSTER = new StoredLog<>("events", Event.class, 1_000);
  private static final StoredLog<Event> OPERATORS =
      new StoredLog<>("operators", Event.class, 1_000);
  private static final int MAX_PENDING = 256;

  private final Queue<Event> pending = new ArrayBlockingQueue<>(MAX_PENDING);

  Timeline() {}

  /** Returns the events, newest first, from this member's replica, so no leader is needed. */
  public static List<Event> read(MetaKv meta) {
    return Stream.concat(CLUSTER.read(meta).stream(), OPERATORS.read(meta).stream())
        .sorted(Comparator.comparingLong(Event::millis))
        .toList()
        .reversed();
  }

  /** Queues an event, or drops it if too many are waiting to be written. */
  void add(Event event) {
    pending.offer(event);
  }

  void flush(MetaKv meta) {
    for (Event event = pending.peek(); event != null; event = pending.peek()) {
      (event.type().equals(Event.OPERATOR) ? OPERATORS : CLUSTER).append(meta, event);
      pending.remove();
    }
  }
}
