package io.rutile.store.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.livenesspb.SupportGrant;
import io.rutile.proto.livenesspb.SupportRequest;
import io.rutile.store.testing.SimClock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Both sides of one store's liveness support for another, with late and reordered heartbeats. */
class SupportTest {
  private static final long MILLI = 1_000_000L;
  private static final long TIMEOUT = 1_000 * MILLI;
  private static final long REQUESTER = 7;
  private static final long SUPPORTER = 8;

  private final SimClock clock = new SimClock();
  private final RunningTime time = new RunningTime(clock, Duration.ofMillis(200));
  private final GrantedSupport granted = new GrantedSupport(time, new SupportEpochs(SUPPORTER));
  private final HeldSupport held = new HeldSupport(REQUESTER, clock.monotonicNanos());

  @Test
  void supportLastsTheFullTimeoutEvenIfATickFollowsImmediately() {
    clock.advanceTo(time.nextTickNanos());
    long requestNanos = clock.monotonicNanos();
    request(REQUESTER);
    tickUntilWithdrawn();
    assertThat(clock.monotonicNanos() - requestNanos).isEqualTo(TIMEOUT);
  }

  @Test
  void supportersOwnPauseDoesNotExpireItsSupport() {
    SupportGrant grant = request(REQUESTER);
    clock.advanceTo(clock.monotonicNanos() + 60 * TIMEOUT);
    time.tick();
    granted.tick(0);
    assertThat(granted.epoch()).isEqualTo(grant.getEpoch());
  }

  @Test
  void supportCountsFromTheRequestAndAllowsForDrift() {
    long requestNanos = clock.monotonicNanos();
    SupportGrant grant = request(REQUESTER);
    clock.advanceTo(requestNanos + 5 * TIMEOUT);
    held.onGrant(grant, clock.monotonicNanos(), TIMEOUT);
    assertThat(held.bound().isValidAt(requestNanos + 900 * MILLI - 1)).isTrue();
    assertThat(held.bound().isValidAt(requestNanos + 900 * MILLI)).isFalse();
  }

  @Test
  void aLateGrantDoesNotReviveReleasedSupport() {
    held.onGrant(request(REQUESTER), clock.monotonicNanos(), TIMEOUT);
    clock.advanceTo(clock.monotonicNanos() + MILLI);
    SupportGrant late = request(REQUESTER);
    held.release(clock.monotonicNanos());
    assertThat(held.onGrant(late, clock.monotonicNanos(), TIMEOUT)).isFalse();
    assertThat(held.isHeld()).isFalse();
  }

  @Test
  void aLateReleaseDoesNotEndTheNextEpoch() {
    long first = request(REQUESTER).getEpoch();
    granted.onReleased(first);
    long second = request(REQUESTER).getEpoch();
    granted.onReleased(first);
    assertThat(granted.epoch()).isEqualTo(second).isNotEqualTo(first);
  }

  @Test
  void newIncarnationWaitsForTheOldSupportToExpire() {
    SupportGrant earlier = request(REQUESTER - 1);
    assertThat(request(REQUESTER)).isEqualTo(earlier);
    assertThat(held.onGrant(earlier, clock.monotonicNanos(), TIMEOUT)).isFalse();
    tickUntilWithdrawn();
    assertThat(held.onGrant(request(REQUESTER), clock.monotonicNanos(), TIMEOUT)).isTrue();
  }

  @Test
  void aRestartedSupporterDoesNotKnowTheEpochsOfItsLastRun() {
    long epoch = request(REQUESTER).getEpoch();
    assertThat(SupportEpochs.isIssuedBy(SUPPORTER, epoch)).isTrue();
    assertThat(SupportEpochs.isIssuedBy(SUPPORTER + 1, epoch)).isFalse();
    assertThat(SupportEpochs.isIssuedBy(0, 0)).isFalse();
  }

  private SupportGrant request(long incarnation) {
    granted.onRequest(
        SupportRequest.newBuilder()
            .setIncarnation(incarnation)
            .setSentNanos(clock.monotonicNanos())
            .build(),
        TIMEOUT);
    return granted.grant();
  }

  private void tickUntilWithdrawn() {
    while (granted.epoch() != 0) {
      clock.advanceTo(time.nextTickNanos());
      time.tick();
      granted.tick(0);
    }
  }
}
