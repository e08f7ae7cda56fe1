package io.rutile.store.loop;

import io.rutile.base.clock.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Queues peers until their next tick. Each peer ticks at intervals from the time at which it woke
 * up, so ticks are spread over the interval. Owned by: the store loop.
 *
 * <p>Leases rely on this: a tick never comes sooner than an interval after it was requested.
 */
final class TickQueue<P> {
  /**
   * The number of slices in a tick interval. Peers that request a tick within the same slice tick
   * together, so their messages are sent in the same batches.
   */
  private static final int SLICES = 16;

  /** The maximum number of ticks per loop iteration, unless the loop has fallen behind. */
  static final int MAX_BATCH_SIZE = 128;

  private static final class Batch<P> {
    final List<P> peers = new ArrayList<>();
    final long openedNanos;
    long dueNanos;

    Batch(long openedNanos) {
      this.openedNanos = openedNanos;
    }
  }

  private final Clock clock;
  private final long intervalNanos;
  private final ArrayDeque<Batch<P>> batches = new ArrayDeque<>();

  TickQueue(Clock clock, Duration interval) {
    this.clock = clock;
    this.intervalNanos = interval.toNanos();
  }

  void add(P peer) {
    long now = clock.monotonicNanos();
    Batch<P> last = batches.peekLast();
    if (last == null
        || last.peers.size() == MAX_BATCH_SIZE
        || now - last.openedNanos > intervalNanos / SLICES) {
      last = new Batch<>(now);
      batches.add(last);
    }
    last.peers.add(peer);
    last.dueNanos = now + intervalNanos;
  }

  long nextNanos() {
    return batches.isEmpty() ? Long.MAX_VALUE : batches.element().dueNanos;
  }

  /**
   * Removes and returns the peers of the next batch if it is due, along with any batches that are
   * long overdue because of slow loop iterations.
   */
  List<P> takeDue(long nowNanos) {
    if (nextNanos() > nowNanos) {
      return List.of();
    }
    List<P> due = batches.remove().peers;
    while (nextNanos() <= nowNanos - intervalNanos / 4) {
      due.addAll(batches.remove().peers);
    }
    return due;
  }

  /** Returns a copy of the queued peers. */
  List<P> waiting() {
    return batches.stream().flatMap(batch -> batch.peers.stream()).toList();
  }
}
