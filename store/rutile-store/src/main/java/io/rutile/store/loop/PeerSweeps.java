package io.rutile.store.loop;

import io.rutile.base.clock.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Runs sweeps: passes over all peers of a store loop. A sweep visits one batch of peers at a time,
 * so that requests never wait for a whole pass. Owned by: the store loop.
 */
final class PeerSweeps<P> {
  static final int BATCH_SIZE = 256;

  /** A late sweep catches up by at most one extra batch for each such interval of delay. */
  private static final long CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final class Sweep {
    final Consumer<P> visit;
    Runnable done;
    final int batchSize;
    final long pauseNanos;
    final Iterator<P> remaining;
    long dueNanos = clock.monotonicNanos();

    Sweep(Collection<P> subset, int batchSize, long pauseNanos, Consumer<P> visit, Runnable done) {
      this.remaining = new ArrayList<>(subset).iterator();
      this.batchSize = batchSize;
      this.pauseNanos = pauseNanos;
      this.visit = visit;
      this.done = done;
    }
  }

  private final Collection<P> peers;
  private final Clock clock;
  private final BiConsumer<P, Consumer<P>> runOnPeer;
  private final Map<Object, Sweep> running = new LinkedHashMap<>();
  private long nextNanos = Long.MAX_VALUE;

  /**
   * Creates the sweeper.
   *
   * @param peers a live view of the loop's peers
   * @param runOnPeer runs an action on a peer, unless the peer has been destroyed
   */
  PeerSweeps(Collection<P> peers, Clock clock, BiConsumer<P, Consumer<P>> runOnPeer) {
    this.peers = peers;
    this.clock = clock;
    this.runOnPeer = runOnPeer;
  }

  void start(Object reason, long pauseNanos, Consumer<P> visit) {
    start(reason, pauseNanos, visit, () -> {});
  }

  /**
   * Starts a sweep, which visits every peer after this call. If a sweep with the same reason is
   * running, one more pass follows it, with the arguments of the last such call.
   *
   * @param pauseNanos the pause between two batches
   */
  void start(Object reason, long pauseNanos, Consumer<P> visit, Runnable done) {
    Sweep sweep = running.get(reason);
    if (sweep != null) {
      sweep.done = () -> start(reason, pauseNanos, visit, done);
      return;
    }
    add(reason, new Sweep(peers, BATCH_SIZE, pauseNanos, visit, done));
  }

  /** Starts a sweep over only some peers, with a batch size of its own. */
  void startOver(
      Collection<P> subset, int batchSize, long pauseNanos, Consumer<P> visit, Runnable done) {
    add(new Object(), new Sweep(subset, batchSize, pauseNanos, visit, done));
  }

  private void add(Object reason, Sweep sweep) {
    running.put(reason, sweep);
    nextNanos = Math.min(nextNanos, sweep.dueNanos);
  }

  long nextNanos() {
    return nextNanos;
  }

  /** Advances each sweep that is due; returns whether there was one. */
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
      long batches = 1 + (nowNanos - sweep.dueNanos) / Math.max(sweep.pauseNanos, CATCH_UP_NANOS);
      for (long i = 0; i < batches * sweep.batchSize && sweep.remaining.hasNext(); i++) {
        runOnPeer.accept(sweep.remaining.next(), sweep.visit);
      }
      sweep.dueNanos = Math.max(nowNanos + sweep.pauseNanos, clock.monotonicNanos());
    }
    if (sweep.remaining.hasNext()) {
      nextNanos = Math.min(nextNanos, sweep.dueNanos);
      return;
    }
    running.remove(reason);
    sweep.done.run();
  }
}
