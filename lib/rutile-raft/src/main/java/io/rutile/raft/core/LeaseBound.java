package io.rutile.raft.core;

/**
 * A deadline that many {@link LeaderLease}s share: none of them is valid past it. One write extends
 * or ends them all.
 *
 * <p>Threads: one thread writes, any thread reads.
 */
public final class LeaseBound {
  private static final long ENDED = Long.MIN_VALUE;

  private volatile long untilNanos = ENDED;

  public boolean validAt(long nowNanos) {
    long until = untilNanos;
    return until != ENDED && nowNanos - until < 0;
  }

  public void extendTo(long nanos) {
    untilNanos = nanos;
  }

  public void end() {
    untilNanos = ENDED;
  }
}
