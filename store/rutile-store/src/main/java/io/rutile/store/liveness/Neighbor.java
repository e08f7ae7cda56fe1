package io.rutile.store.liveness;

import io.rutile.base.clock.Clock;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.livenesspb.SupportGrant;
import io.rutile.store.liveness.LivenessView.State;
import java.time.Duration;
import java.util.List;

/**
 * The {@link StoreLiveness} state for another store that shares regions with this one. It tracks
 * support in both directions, where support is one store's time-limited promise not to declare the
 * other's leaders failed.
 *
 * <p>Support is renewed only by a round trip over the connections of both stores, so a link that
 * works in only one direction is treated as dead. The store that receives nothing releases the
 * support that it holds, and its heartbeats, which still get through, tell the other store.
 *
 * <p>Owned by: the liveness thread.
 */
final class Neighbor {
  /**
   * For how many timeouts the neighbor is reported as failed after support for it was withdrawn.
   * This is long enough to fail over every region.
   */
  private static final int SUSPECTED_TIMEOUTS = 10;

  private final Clock clock;
  private final RunningTime time;
  private final long ownTimeoutNanos;
  private final GracePeriod ownGracePeriod;
  private final GrantedSupport granted;
  private final HeldSupport held;
  private long timeoutNanos;
  private long gracePeriodNanos;
  private long lastHeartbeatAt;
  private long renewedAt;
  private long renewedNanos;

  /** When this store sent the last request that the neighbor has answered. */
  private long lastAnsweredRequestNanos;

  private boolean legacy;
  private boolean unfit;
  private List<Long> suspects = List.of();

  Neighbor(
      Clock clock,
      RunningTime time,
      long timeoutNanos,
      GracePeriod ownGracePeriod,
      SupportEpochs epochs) {
    this.clock = clock;
    this.time = time;
    this.ownTimeoutNanos = timeoutNanos;
    this.ownGracePeriod = ownGracePeriod;
    this.timeoutNanos = timeoutNanos;
    this.granted = new GrantedSupport(time, epochs);
    this.held = new HeldSupport(epochs.incarnation(), clock.monotonicNanos());
    this.lastHeartbeatAt = time.now();
    recordRenewal(clock.monotonicNanos());
  }

  /**
   * Handles a heartbeat from the neighbor.
   *
   * @param standingDown whether this store is giving up its leaders, and so requests no support
   */
  void onHeartbeat(Heartbeat heartbeat, boolean standingDown) {
    timeoutNanos = Math.max(ownTimeoutNanos, heartbeat.getTimeoutNanos());
    gracePeriodNanos = heartbeat.getPatienceNanos();
    lastHeartbeatAt = time.now();
    unfit = heartbeat.getUnfit();
    suspects = heartbeat.getSuspectedStoreIdsList();
    granted.onReleased(heartbeat.getReleasedEpoch());
    if (heartbeat.hasRequest()) {
      granted.onRequest(heartbeat.getRequest(), timeoutNanos);
    }
    if (standingDown) {
      // No grant is expected, so any heartbeat shows that the neighbor is up.
      recordRenewal(clock.monotonicNanos());
    } else if (heartbeat.hasGrant()
        && held.onGrant(heartbeat.getGrant(), clock.monotonicNanos(), timeoutNanos)) {
      legacy = false;
      recordRenewal(heartbeat.getGrant().getRequest().getSentNanos());
    }
  }

  private void recordRenewal(long sentNanos) {
    lastAnsweredRequestNanos = sentNanos;
    renewedAt = time.now();
    renewedNanos = clock.monotonicNanos();
  }

  /** Marks the neighbor as one that does not implement liveness heartbeats. */
  void onUnsupported() {
    legacy = true;
    release();
  }

  void tick() {
    granted.tick(gracePeriodNanos);
    if (time.hasPassed(renewedAt, Math.max(timeoutNanos, ownGracePeriod.nanos()))) {
      release();
    }
  }

  /** Whether the neighbor has ever granted support, and still uses store liveness. */
  boolean hasAnswered() {
    return held.epoch() != 0 && !legacy;
  }

  /** The age of the last answered request. Unlike {@link RunningTime}, it counts local pauses. */
  long silenceNanos() {
    return clock.monotonicNanos() - lastAnsweredRequestNanos;
  }

  void release() {
    held.release(clock.monotonicNanos());
  }

  State state() {
    if (held.isHeld()) {
      return State.SUPPORTING;
    }
    if (legacy) {
      return State.LEGACY;
    }
    return time.hasPassed(renewedAt, timeoutNanos) ? State.DOWN : State.PENDING;
  }

  /** Whether the neighbor is healthy and responsive, so it could take over this store's leaders. */
  boolean isFit() {
    return !unfit && !time.hasPassed(lastHeartbeatAt, timeoutNanos);
  }

  /** Whether this store considers the neighbor's leaders failed. */
  boolean isSuspected() {
    return state() == State.DOWN
        || granted.wasLostWithin(SUSPECTED_TIMEOUTS * timeoutNanos)
        || (unfit && granted.epoch() == 0);
  }

  /** Whether neither store supports the other. */
  boolean isDetached() {
    return !held.isHeld() && granted.epoch() == 0;
  }

  LivenessView.NeighborStatus status() {
    State state = state();
    return new LivenessView.NeighborStatus(
        state,
        time.hasPassed(renewedAt, Math.max(timeoutNanos, gracePeriodNanos)),
        held.epoch(),
        held.bound(),
        granted.epoch(),
        unfit,
        suspects,
        state == State.DOWN ? renewedNanos : 0);
  }

  /** Fills in the heartbeat's fields that are specific to this neighbor. */
  void fillHeartbeat(Heartbeat.Builder heartbeat, long doubts, Duration notice) {
    heartbeat.setReleasedEpoch(held.releasedEpoch());
    SupportGrant grant = granted.grant();
    if (grant != null) {
      heartbeat.setGrant(grant.toBuilder().setDoubts(doubts).setNoticeNanos(notice.toNanos()));
    }
  }
}
