package io.rutile.meta;

import io.rutile.raft.core.RaftNode;
import java.util.random.RandomGenerator;

/**
 * Stands again soon after an election that nobody won. Raft itself waits for a whole election
 * timeout, which is the price of votes that split; here the leader is known to be gone, so a part
 * of it is enough. Two cases are met that way: two members that stood at the same moment, and a
 * member whose pre-vote came while another one still owed the old leader its lease.
 *
 * <p>Standing again ends the election that is under way. So the pause is drawn from a window that
 * doubles with each try: on a machine so busy that an election takes longer than the first ones,
 * members would otherwise go on cutting each other short.
 *
 * <p>Nothing is promised by standing: pre-votes and withheld votes protect a leader that lives.
 *
 * <p>Owned by: the store's thread.
 */
final class ElectionRetry {
  private final RaftNode node;
  private final RandomGenerator random;

  /** Long enough for two disk writes and two ways over the network, which an election takes. */
  private final int minTicks;

  private final int firstWindow;
  private final int lastWindow;
  private int window;
  private int ticksLeft;

  ElectionRetry(RaftNode node, int electionTicks, RandomGenerator random) {
    this.node = node;
    this.random = random;
    this.minTicks = Math.max(2, electionTicks / 5);
    this.firstWindow = Math.max(1, electionTicks * 3 / 10);
    this.lastWindow = 2 * electionTicks;
    this.window = firstWindow;
  }

  void tick() {
    if (node.leaderId() != 0) {
      ticksLeft = 0;
      window = firstWindow;
    } else if (ticksLeft == 0) {
      ticksLeft = minTicks + random.nextInt(window);
      window = Math.min(2 * window, lastWindow);
    } else if (--ticksLeft == 0) {
      node.campaign();
    }
  }
}
