package io.rutile.store.loop;

import io.rutile.store.peer.Peer;
import io.rutile.store.peer.leadership.Failover;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Rate-limits the elections that follow a store's failure. Thousands of concurrent elections would
 * delay each other past their timeouts, and would delay client requests too. A peer is in the queue
 * at most once.
 *
 * <p>Owned by: the store loop.
 */
final class FailoverQueue {
  /**
   * High enough to share log syncs and network frames, and low enough to finish in milliseconds.
   */
  private static final int MAX_CONCURRENT_ELECTIONS = 128;

  /**
   * The limit for peers that have had no leader since the store started. When a whole cluster
   * restarts, every store runs such elections at once, in code that is not compiled yet.
   */
  private static final int MAX_CONCURRENT_FIRST_ELECTIONS = 32;

  private record Attempt(long dueNanos, Peer peer) {}

  private final PriorityQueue<Attempt> waiting =
      new PriorityQueue<>(Comparator.comparingLong(Attempt::dueNanos));

  /** The elections in flight, each with its deadline. */
  private final List<Attempt> electing = new ArrayList<>();

  /**
   * Queues the peer's failover, if it needs one.
   *
   * @param changedNanos when store liveness changed. It is the same for all peers that are checked
   *     for that change, so that active regions go first regardless of the order in which peers are
   *     visited
   */
  void schedule(Peer peer, long changedNanos) {
    long due = peer.scheduleFailover(changedNanos);
    if (due != Failover.NEVER) {
      waiting.add(new Attempt(due, peer));
    }
  }

  /** Starts the elections that are due, as far as the limit allows. */
  void run(long nowNanos) {
    if (waiting.isEmpty() && electing.isEmpty()) {
      return;
    }
    electing.removeIf(attempt -> attempt.dueNanos() <= nowNanos || !attempt.peer().isElecting());
    while (!waiting.isEmpty() && !isAtLimit() && waiting.element().dueNanos() <= nowNanos) {
      Peer peer = waiting.remove().peer();
      Attempt retry = new Attempt(peer.attemptFailover(), peer);
      if (retry.dueNanos() != Failover.NEVER) {
        waiting.add(retry);
        if (peer.isElecting()) {
          electing.add(retry);
        }
      }
    }
  }

  /** When {@link #run} has work even if no message arrives. */
  long nextNanos() {
    if (waiting.isEmpty()) {
      return Long.MAX_VALUE;
    }
    return isAtLimit()
        ? electing.stream().mapToLong(Attempt::dueNanos).min().orElseThrow()
        : waiting.element().dueNanos();
  }

  /** Whether the next peer has to wait for an election in flight to end. */
  private boolean isAtLimit() {
    boolean isFirst = !waiting.element().peer().hasHadLeader();
    return electing.size() >= (isFirst ? MAX_CONCURRENT_FIRST_ELECTIONS : MAX_CONCURRENT_ELECTIONS);
  }
}
