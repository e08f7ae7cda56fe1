package io.rutile.store.liveness;

import io.rutile.proto.livenesspb.SupportGrant;
import io.rutile.proto.livenesspb.SupportRequest;
import org.jspecify.annotations.Nullable;

/**
 * The support that this store grants to one other store (its neighbor) in the {@link StoreLiveness}
 * protocol. Support is a time-limited promise not to declare the neighbor's leaders failed, and
 * each uninterrupted period of support has its own epoch. Support is withdrawn only when the
 * promise has expired or the neighbor has released it, and a withdrawn epoch is never granted
 * again.
 *
 * <p>Owned by: the liveness thread.
 */
final class GrantedSupport {
  private final RunningTime time;
  private final SupportEpochs epochs;
  private @Nullable SupportGrant grant;
  private long promisedAt;
  private long promisedNanos;
  private @Nullable SupportGrant withdrawn;
  private long withdrawnAt;
  private long releasedEpoch;

  GrantedSupport(RunningTime time, SupportEpochs epochs) {
    this.time = time;
    this.epochs = epochs;
  }

  /** Returns the current grant, or null if there is no support. */
  @Nullable SupportGrant grant() {
    return grant;
  }

  /** Returns the current epoch, or 0 if there is no support. */
  long epoch() {
    return grant == null ? 0 : grant.getEpoch();
  }

  /**
   * Renews the promise, or begins a new epoch. A request from a different incarnation (process) of
   * the neighbor is ignored until the promise expires, since it may be a delayed request from a
   * dead process.
   */
  void onRequest(SupportRequest request, long timeoutNanos) {
    if (grant != null && grant.getRequest().getIncarnation() != request.getIncarnation()) {
      return;
    }
    long epoch = grant == null ? epochs.next() : grant.getEpoch();
    grant = SupportGrant.newBuilder().setEpoch(epoch).setRequest(request).build();
    promisedAt = time.now();
    promisedNanos = timeoutNanos;
  }

  void onReleased(long epoch) {
    if (grant != null && grant.getEpoch() == epoch) {
      withdraw();
    }
    if (withdrawn != null && withdrawn.getEpoch() == epoch) {
      releasedEpoch = epoch;
    }
  }

  /**
   * Withdraws support if the promise has expired.
   *
   * @param gracePeriodNanos how long to wait for the next request, if that is longer than the
   *     promise
   */
  void tick(long gracePeriodNanos) {
    if (grant != null && time.hasPassed(promisedAt, Math.max(promisedNanos, gracePeriodNanos))) {
      withdraw();
    }
  }

  private void withdraw() {
    withdrawn = grant;
    withdrawnAt = time.now();
    grant = null;
  }

  /**
   * Whether the neighbor may have lost leaders because support was withdrawn in the last {@code
   * nanos}. False if the same process has regained support and never released the old epoch, as
   * after a pause.
   */
  boolean wasLostWithin(long nanos) {
    if (withdrawn == null || time.hasPassed(withdrawnAt, nanos)) {
      return false;
    }
    return grant == null
        || grant.getRequest().getIncarnation() != withdrawn.getRequest().getIncarnation()
        || releasedEpoch == withdrawn.getEpoch();
  }
}
