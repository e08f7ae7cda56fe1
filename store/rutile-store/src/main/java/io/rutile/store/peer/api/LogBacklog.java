package io.rutile.store.peer.api;

import io.rutile.base.clock.Clock;
import io.rutile.proto.eraftpb.Message;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the heap used by entries that wait for the log writer. Leaders and followers have separate
 * shares of the limit, because they are throttled differently: with a single counter, either could
 * starve the other. Thread-safe.
 */
public final class LogBacklog {
  /** With three replicas, leaders write a third of a store's entries. */
  private static final int LEADERS_DIVISOR = 3;

  private final AtomicLong leaders = new AtomicLong();
  private final AtomicLong followers = new AtomicLong();
  private final AppendAdmission admission;

  public LogBacklog(Clock clock) {
    this.admission = new AppendAdmission(clock);
  }

  public void add(long leaderBytes, long followerBytes) {
    leaders.addAndGet(leaderBytes);
    followers.addAndGet(followerBytes);
  }

  public void remove(long leaderBytes, long followerBytes) {
    add(-leaderBytes, -followerBytes);
  }

  public boolean isFullForLeaders(long limitBytes) {
    return leaders.get() > limitBytes / LEADERS_DIVISOR;
  }

  public boolean admitFollower(long regionId, Message append, long limitBytes) {
    long share = limitBytes - limitBytes / LEADERS_DIVISOR;
    // Admission counts message bytes, and a queued entry takes twice that much heap.
    return admission.admit(regionId, append, followers.get() / 2, share / 2);
  }
}
