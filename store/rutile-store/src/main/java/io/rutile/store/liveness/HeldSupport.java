package io.rutile.store.liveness;

import io.rutile.proto.livenesspb.SupportGrant;
import io.rutile.raft.core.LeaseBound;

/**
 * The support that one other store (the neighbor) has granted to this store in the {@link
 * StoreLiveness} protocol. Support is a time-limited promise not to declare this store's leaders
 * failed, and each uninterrupted period of support has its own epoch. The promise is measured from
 * the time the request was sent, and is shortened by 10%, because the neighbor's clock may run
 * faster.
 *
 * <p>Owned by: the liveness thread.
 */
final class HeldSupport {
  private final long incarnation;
  private boolean held;
  private long epoch;
  private long releasedEpoch;
  private LeaseBound bound = new LeaseBound();

  /** Grants for requests that were sent at or before this time are stale. */
  private long lastAnsweredNanos;

  private long doubtCount;

  /**
   * When this store last saw a change in the epoch, or in the neighbor's count of {@linkplain
   * StoreLiveness#reportDoubt warnings that a follower may vote}. Only messages sent after this
   * time can prolong a lease.
   */
  private long embargoSinceNanos;

  HeldSupport(long incarnation, long nowNanos) {
    this.incarnation = incarnation;
    this.lastAnsweredNanos = nowNanos - 1;
  }

  /** Whether there is an epoch that has not been released, even if its promise has expired. */
  boolean isHeld() {
    return held;
  }

  /** The current or last epoch, 0 for none. */
  long epoch() {
    return epoch;
  }

  long releasedEpoch() {
    return releasedEpoch;
  }

  /**
   * The expiry of the promise. Each epoch has its own bound, which ends permanently with the epoch.
   */
  LeaseBound bound() {
    return bound;
  }

  /** Handles a grant, and returns whether it renewed the support. */
  boolean onGrant(SupportGrant grant, long nowNanos, long timeoutNanos) {
    long sentNanos = grant.getRequest().getSentNanos();
    if (grant.getRequest().getIncarnation() != incarnation || sentNanos - lastAnsweredNanos <= 0) {
      return false;
    }
    if (!held || epoch != grant.getEpoch()) {
      bound.end();
      bound = new LeaseBound();
      embargoSinceNanos = nowNanos;
    } else if (doubtCount != grant.getDoubts()) {
      embargoSinceNanos = nowNanos;
    }
    doubtCount = grant.getDoubts();
    held = true;
    epoch = grant.getEpoch();
    lastAnsweredNanos = sentNanos;
    bound.setEmbargo(
        new LeaseBound.Embargo(embargoSinceNanos, sentNanos, grant.getNoticeNanos() / 10 * 9));
    bound.extendTo(sentNanos + timeoutNanos / 10 * 9);
    return true;
  }

  /** Releases the epoch permanently. The neighbor may withdraw it as soon as it is notified. */
  void release(long nowNanos) {
    if (held) {
      held = false;
      bound.end();
      releasedEpoch = epoch;
      lastAnsweredNanos = nowNanos;
    }
  }
}
