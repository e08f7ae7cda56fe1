package io.rutile.store.liveness;

import io.rutile.base.clock.Clock;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.livenesspb.SupportGrant;
import io.rutile.store.liveness.LivenessView.State;
import java.time.Duration;
import java.util.List;

/**
 * Another store that shares regions with this one, and the support in both directions.
 *
 * <p>Support is renewed only by a round trip over the connections of both stores, so a link that
 * works in one direction fails like a dead one. The store that hears nothing releases its support,
 * which tells the one that still hears it.
 *
 * <p>Owned by: the liveness thread.
 */
final class Neighbor {
  /** Timeouts for which a withdrawal is reported: long enough to fail over every region. */
  private static final int SUSPECTED_TIMEOUTS = 10;

  private final Clock clock;
  private final RunningTime time;
  private final long ownTimeoutNanos;
  private final GrantedSupport granted;
  private final HeldSupport held;
  private final Patience patience;
  private long timeoutNanos;
  private long heardAt;
  private long renewedAt;
  private long renewedNanos;
  private long incarnation;

  /** Whether the neighbor's current process has answered, so that a silence is not its restart. */
  private boolean answered;

  private boolean legacy;
  private boolean unfit;
  private List<Long> suspects = List.of();
  private List<Long> downStores = List.of();

  Neighbor(Clock clock, RunningTime time, StoreLiveness.Identity self, SupportEpochs epochs) {
    this.clock = clock;
    this.time = time;
    this.ownTimeoutNanos = self.timeout().toNanos();
    this.timeoutNanos = ownTimeoutNanos;
    this.granted = new GrantedSupport(time, epochs);
    this.held = new HeldSupport(epochs.incarnation(), clock.monotonicNanos());
    this.patience = new Patience(time, self.maxTimeout());
    this.heardAt = time.now();
    noteRenewal();
  }

  /**
   * @param standingDown whether this store wants no support
   */
  void onHeartbeat(Heartbeat heartbeat, boolean standingDown) {
    timeoutNanos = Math.max(ownTimeoutNanos, heartbeat.getTimeoutNanos());
    heardAt = time.now();
    unfit = heartbeat.getUnfit();
    suspects = heartbeat.getSuspectedStoreIdsList();
    downStores = heartbeat.getDownStoreIdsList();
    granted.onReleased(heartbeat.getReleasedEpoch());
    if (heartbeat.hasRequest()) {
      noteIncarnation(heartbeat.getRequest().getIncarnation());
      granted.onRequest(heartbeat.getRequest(), timeoutNanos);
    }
    if (standingDown) {
      noteRenewal(); // no grant is expected, so being heard is enough not to be down
    } else if (heartbeat.hasGrant()
        && held.onGrant(heartbeat.getGrant(), clock.monotonicNanos(), timeoutNanos)) {
      if (answered) {
        patience.onAnswer(time.now() - renewedAt);
      }
      answered = true;
      legacy = false;
      noteRenewal();
    }
  }

  private void noteIncarnation(long sender) {
    if (sender != incarnation) {
      incarnation = sender;
      answered = false;
      patience.reset();
    }
  }

  private void noteRenewal() {
    renewedAt = time.now();
    renewedNanos = clock.monotonicNanos();
  }

  /** The neighbor does not serve heartbeats. */
  void onUnsupported() {
    legacy = true;
    release();
  }

  /** The stores that the neighbor finds down; none unless it can be reached itself. */
  List<Long> downStores() {
    return held.isHeld() && !isLate() ? downStores : List.of();
  }

  /**
   * @param downForOthers whether another store finds the neighbor down
   */
  void tick(boolean downForOthers) {
    if (downForOthers) {
      patience.waive();
    }
    patience.tick();
    granted.tick(patience.nanos());
    if (isOverdue(renewedAt)) {
      release();
    }
  }

  private boolean isLate() {
    return time.hasPassed(renewedAt, timeoutNanos);
  }

  private boolean isOverdue(long since) {
    return time.hasPassed(since, Math.max(timeoutNanos, patience.nanos()));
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
    return isOverdue(renewedAt) ? State.DOWN : State.PENDING;
  }

  /** Whether the neighbor could take over from this store. */
  boolean isFit() {
    return !unfit && !isOverdue(heardAt);
  }

  /** Whether this store has given up on the neighbor's leaders. */
  boolean isSuspected() {
    return state() == State.DOWN
        || granted.wasLostWithin(SUSPECTED_TIMEOUTS * timeoutNanos)
        || (unfit && granted.epoch() == 0);
  }

  /** Whether no promise binds either store. */
  boolean isDetached() {
    return !held.isHeld() && granted.epoch() == 0;
  }

  LivenessView.Standing standing() {
    State state = state();
    return new LivenessView.Standing(
        state,
        isLate(),
        held.epoch(),
        held.bound(),
        granted.epoch(),
        unfit,
        suspects,
        state == State.DOWN ? renewedNanos : 0);
  }

  /** Fills in the fields that are about this neighbor. */
  void describe(Heartbeat.Builder heartbeat, long doubts, Duration notice) {
    heartbeat.setReleasedEpoch(held.releasedEpoch());
    SupportGrant grant = granted.grant();
    if (grant != null) {
      heartbeat.setGrant(grant.toBuilder().setDoubts(doubts).setNoticeNanos(notice.toNanos()));
    }
  }
}
