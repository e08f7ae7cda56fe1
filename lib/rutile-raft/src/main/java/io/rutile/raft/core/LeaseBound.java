package io.rutile.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * A deadline that many {@link LeaderLease}s share: none of them is valid past it. A single update
 * therefore extends or ends them all.
 *
 * <p>Each bound represents one other store, and also reports whether the followers on that store
 * still refuse to vote for a new leader. While they refuse, a lease stays valid without per-group
 * heartbeats.
 *
 * <p>Threads: one thread writes, any thread reads.
 */
public final class LeaseBound {
  private static final long ENDED = Long.MIN_VALUE;

  /**
   * A store's promise not to vote: every follower on it that acknowledged a message sent after
   * {@code sinceNanos} withholds its vote for {@code lengthNanos} from {@code checkedNanos}.
   */
  public record Embargo(long sinceNanos, long checkedNanos, long lengthNanos) {}

  private volatile long untilNanos = ENDED;
  private volatile @Nullable Embargo embargo;

  public boolean isValidAt(long nowNanos) {
    long until = untilNanos;
    return until != ENDED && nowNanos - until < 0;
  }

  public void extendTo(long nanos) {
    untilNanos = nanos;
  }

  public void end() {
    untilNanos = ENDED;
  }

  public void setEmbargo(Embargo current) {
    embargo = current;
  }

  /**
   * Whether the followers that acknowledged a message sent at {@code sentNanos} still withhold
   * their votes, which prolongs the lease.
   */
  boolean prolongs(long sentNanos, long leaseNanos, long nowNanos) {
    Embargo current = embargo;
    return current != null
        && sentNanos - current.sinceNanos() > 0
        && Math.max(0, nowNanos - current.checkedNanos())
            < Math.min(current.lengthNanos(), leaseNanos);
  }
}
