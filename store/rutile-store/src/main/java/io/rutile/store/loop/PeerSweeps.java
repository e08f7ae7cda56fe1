package io.rutile.store.loop;

import io.rutile.base.clock.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Visits all peers of a loop a batch at a time, so that requests never wait for a whole pass. Owned
 * by: the store loop.
 */
final class PeerSweeps<P> {
  static final int BATCH = 256;

  private final class Sweep {
    final Consumer<P> visit;
    final Runnable done;
    final long pauseNanos;
    final Iterator<P> left = new ArrayList<>(peers).iterator();
    long dueNanos = clock.monotonicNanos();
    boolean again;

    Sweep(long pauseNanos, Consumer<P> visit, Runnable done) {
      this.pauseNanos = pauseNanos;
      this.visit = visit;
      this.done = done;
    }
  }

  private final Collection<P> peers;
  private final Clock clock;
  private final BiConsumer<P, Consumer<P>> enter;
  private final Map<Object, Sweep> running = new LinkedHashMap<>();
  private long nextNanos = Long.MAX_VALUE;

  /**
   * @param peers a live view
   * @param enter runs a visit, unless the peer is gone by then
   */
  PeerSweeps(Collection<P> peers, Clock clock, BiConsumer<P, Consumer<P>> enter) {
    this.peers = peers;
    this.clock = clock;
    this.enter = enter;
  }

  void start(Object reason, long pauseNanos, Consumer<P> visit) {
    start(reason, pauseNanos, visit, () -> {});
  }

  /**
   * Visits every peer after this call. Calls with the reason of a running sweep share one more pass
   * of it.
   *
   * @param pauseNanos between two batches
   */
  void start(Object reason, long pauseNanos, Consumer<P> visit, Runnable done) {
    Sweep sweep = running.get(reason);
    if (sweep != null) {
      sweep.again = true;
      return;
    }
    sweep = new Sweep(pauseNanos, visit, done);
    running.put(reason, sweep);
    nextNanos = Math.min(nextNanos, sweep.dueNanos);
  }

  long nextNanos() {
    return nextNanos;
  }

  /** Advances each sweep that is due by one batch; returns whether there was one. */
  boolean run(long nowNanos) {
    if (nowNanos < nextNanos) {
      return false;
    }
    nextNanos = Long.MAX_VALUE;
    new LinkedHashMap<>(running).forEach((reason, sweep) -> advance(reason, sweep, nowNanos));
    return true;
  }

  private void advance(Object reason, Sweep sweep, long nowNanos) {
    if (sweep.dueNanos <= nowNanos) {
      sweep.dueNanos = nowNanos + sweep.pauseNanos;
      for (int i = 0; i < BATCH && sweep.left.hasNext(); i++) {
        enter.accept(sweep.left.next(), sweep.visit);
      }
    }
    if (sweep.left.hasNext()) {
      nextNanos = Math.min(nextNanos, sweep.dueNanos);
      return;
    }
    running.remove(reason);
    if (sweep.again) {
      start(reason, sweep.pauseNanos, sweep.visit, sweep.done);
    } else {
      sweep.done.run();
    }
  }
}
