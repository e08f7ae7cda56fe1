package io.rutile.meta;

import io.rutile.raft.core.RaftNode;
import java.util.random.RandomGenerator;

/**
 * Retries a failed election sooner than Raft's election timeout would, since the leader is known to
 * be gone. This covers a split vote, and a pre-vote that arrived while a voter still honored the
 * old leader's lease.
 *
 * <p>A retry aborts the election in progress, so the delay is drawn from a window that doubles each
 * time. Otherwise, members on a slow machine would keep interrupting each other.
 *
 * <p>Retrying is safe: pre-votes and withheld votes protect a live leader.
 *
 * <p>Owned by: the store's thread.
 */
final class ElectionRetry {
  private final RaftNode node;
  private final RandomGenerator random;

  /** The minimum delay, which allows for an election's two disk writes and network round trip. */
  private final int minTicks;

  private final int initialWindow;
  private final int maxWindow;
  private int window;
  private int ticksLeft;

  ElectionRetry(RaftNode node, int electionTicks, RandomGenerator random) {
    this.node = node;
    this.random = random;
    this.minTicks = Math.max(2, electionTicks / 5);
    this.initialWindow = Math.max(1, electionTicks * 3 / 10);
    this.maxWindow = 2 * electionTicks;
    this.window = initialWindow;
  }

  void tick() {
    if (node.leaderId() != 0) {
      ticksLeft = 0;
      window = initialWindow;
    } else if (ticksLeft == 0) {
      ticksLeft = minTicks + random.nextInt(window);
      window = Math.min(2 * window, maxWindow);
    } else if (--ticksLeft == 0) {
      node.campaign();
    }
  }
}
