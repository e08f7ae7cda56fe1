package io.rutile.pd.gc;

import io.rutile.base.clock.Clock;
import io.rutile.client.pd.RetentionKey;
import io.rutile.meta.MetaKv;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one round of GC for {@code gc.retention}, doing the job of TiDB's GC worker in every {@link
 * GcScope} that has no TiDB. It first resolves old locks, because a lock cannot be resolved once
 * its primary has been collected. Then it advances the txn and GC safe points, as far as barriers
 * and the scope's running transactions allow. A lock that is written after the lock scan commits
 * above the new safe point.
 *
 * <p>Owned by: the retention worker, during one leader term.
 */
public final class RetentionRound {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionRound.class);

  /** Resolves old locks. */
  @FunctionalInterface
  public interface LockResolver {
    /**
     * Resolves the locks below each scope's target.
     *
     * @param targets the target timestamp of each scope, or 0 if the scope is not due for GC
     * @return for each scope, its target or the start_ts of an older running transaction
     */
    Map<GcScope, Long> resolve(Map<GcScope, Long> targets);
  }

  private final GcStates gc;
  private final MetaKv meta;
  private final RetentionClock retentionClock;
  private final LockResolver locks;

  public RetentionRound(Clock clock, GcStates gc, MetaKv meta, LockResolver locks) {
    this.gc = gc;
    this.meta = meta;
    this.retentionClock = new RetentionClock(clock, meta);
    this.locks = locks;
  }

  /**
   * Publishes the retention for the stores to read. Unless it is zero, stores reject reads below
   * the safe point.
   */
  public void publish(Duration retention) {
    String published = meta.getString(RetentionKey.PATH);
    String retentionMillis = Long.toString(retention.toMillis());
    if (retention.isZero() && published != null) {
      retentionClock.reset();
      meta.delete(RetentionKey.PATH);
    } else if (!retention.isZero() && !retentionMillis.equals(published)) {
      meta.exempt().put(RetentionKey.PATH, retentionMillis);
    }
  }

  /** Moves the safe points toward {@code retention} before the timestamp {@code now}. */
  public void advance(Duration retention, long now) {
    publish(retention);
    long target = retentionClock.cutoff(now, retention);
    Map<GcScope, Long> targets = new LinkedHashMap<>();
    for (GcStates.State state : gc.allStates()) {
      long allowed = gc.hasTidb(state.scope()) ? 0 : allowedSafePoint(state, target);
      targets.put(state.scope(), allowed > state.gcSafePoint() ? allowed : 0);
    }
    if (targets.values().stream().anyMatch(allowed -> allowed > 0)) {
      locks.resolve(targets).forEach(this::advanceSafePoints);
    }
  }

  private long allowedSafePoint(GcStates.State state, long target) {
    long blockerTs =
        gc.oldestBlocker(state.scope())
            .map(GcStates.Blocker::ts)
            .filter(ts -> Long.compareUnsigned(ts, target) < 0)
            .orElse(target);
    return Math.min(target, Math.max(blockerTs, state.txnSafePoint()));
  }

  /**
   * Advances both safe points after locks were resolved. It checks again for blockers, because a
   * barrier may have been set, or TiDB started, in the meantime.
   */
  private void advanceSafePoints(GcScope scope, long resolved) {
    if (resolved == 0 || gc.hasTidb(scope)) {
      return;
    }
    long safePoint =
        resolved > gc.txnSafePoint(scope)
            ? gc.advanceTxnSafePoint(scope.keyspaceId(), resolved).newSafePoint()
            : resolved;
    if (safePoint > gc.gcSafePoint(scope)) {
      gc.advanceGcSafePoint(scope.keyspaceId(), safePoint);
      LOG.atInfo()
          .addKeyValue("keyspace_id", scope.keyspaceId())
          .addKeyValue("safe_point", safePoint)
          .log("advanced the GC safe point");
    }
  }
}
