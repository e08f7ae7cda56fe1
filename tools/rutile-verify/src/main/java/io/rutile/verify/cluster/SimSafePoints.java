package io.rutile.verify.cluster;

import io.rutile.pd.gc.GcScope;
import io.rutile.pd.gc.GcStates;

/**
 * Advances the safe points in PD's {@link GcStates} as TiDB's GC worker does, so that service safe
 * points take effect.
 */
final class SimSafePoints implements SimGc.Registry {
  private final SimPlacement placement;
  private boolean serviceSafePointsExpired;
  private long announced;

  SimSafePoints(SimPlacement placement) {
    this.placement = placement;
  }

  /** From now on, treats every service safe point as expired when GC checks it. */
  void expireServiceSafePoints() {
    serviceSafePointsExpired = true;
  }

  /** The highest safe point that GC has announced. PD accepts no service safe point below it. */
  long announced() {
    return announced;
  }

  @Override
  public long limit(long requested) {
    if (!placement.hasLeader()) {
      return 0;
    }
    GcStates gc = placement.currentLeader().gc();
    if (serviceSafePointsExpired) {
      gc.barriers(GcScope.of(GcScope.UNIFIED))
          .forEach(barrier -> gc.deleteBarrier(GcScope.UNIFIED, barrier.id()));
    }
    long allowed =
        Math.min(
            requested,
            gc.updateService(GcScope.UNIFIED, GcStates.GC_WORKER, Long.MAX_VALUE, requested)
                .minSafePoint());
    announced = Math.max(announced, allowed);
    return allowed;
  }

  @Override
  public boolean publish(long safePoint) {
    return placement.hasLeader()
        && placement.currentLeader().gc().updateGcSafePoint(GcScope.UNIFIED, safePoint)
            == safePoint;
  }
}
