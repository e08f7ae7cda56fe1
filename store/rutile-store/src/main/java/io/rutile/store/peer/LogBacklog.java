package io.rutile.store.peer;

import io.rutile.base.clock.Clock;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap used by entries that wait for the log writer. Leaders and followers have separate
 * shares, because they are throttled differently: with one count, either could starve the other.
 * Thread-safe.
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

  boolean isFullForLeaders(long limitBytes) {
    return leaders.get() > limitBytes / LEADERS_DIVISOR;
  }

  /** Whether a follower may append a message of this size, which takes twice that much heap. */
  boolean admitFollower(long regionId, long messageBytes, long limitBytes) {
    return admission.admit(
        regionId, 2 * messageBytes, followers.get(), limitBytes - limitBytes / LEADERS_DIVISOR);
  }
}
