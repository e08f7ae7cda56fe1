package io.rutile.region;

import io.rutile.base.bytes.KeyRange;
import java.util.List;

/**
 * The consistency that a snapshot must guarantee. The request's context determines which kind
 * applies.
 */
public sealed interface ReadGuard {
  /** Linearizable read on the leader, by lease or read index. */
  record Leader() implements ReadGuard {}

  /**
   * Linearizable read on any replica. The leader raises its max_ts to {@code startTs}, and returns
   * any memory lock that blocks a read of the encoded {@code ranges}. Raw reads pass 0 to skip
   * both.
   */
  record Replica(long startTs, List<KeyRange> ranges) implements ReadGuard {}

  /**
   * Stale read at {@code readTs}, on any replica whose safe ts has reached it, or on the leader if
   * no memory lock blocks it. Otherwise the read fails with data_is_not_ready.
   */
  record Stale(long readTs) implements ReadGuard {}

  ReadGuard LEADER = new Leader();
}
