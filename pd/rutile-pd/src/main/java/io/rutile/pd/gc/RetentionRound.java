package io.rutile.pd.gc;

import io.rutile.base.codec.TimeStamp;
import io.rutile.client.pd.RetentionKey;
import io.rutile.meta.MetaKv;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does for {@code gc.retention} what TiDB's GC worker does for its tables, in every scope that has
 * no TiDB. It raises the txn safe point as far as barriers allow, has the locks below it resolved,
 * and only then raises the GC safe point: a lock whose primary has been collected could no longer
 * be resolved. Owned by one virtual thread.
 */
public final class RetentionRound {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionRound.class);

  private final GcStates gc;
  private final MetaKv meta;
  private final LongUnaryOperator resolveLocks;

  /**
   * @param resolveLocks resolves the locks below a timestamp, and returns that timestamp or the
   *     start ts of an older transaction that is still running
   */
  public RetentionRound(GcStates gc, MetaKv meta, LongUnaryOperator resolveLocks) {
    this.gc = gc;
    this.meta = meta;
    this.resolveLocks = resolveLocks;
  }

  /** Tells the stores whether to refuse reads below the safe point; zero for no. */
  public void publish(Duration retention) {
    String published = meta.text(RetentionKey.PATH);
    String wanted = Long.toString(retention.toMillis());
    if (retention.isZero() && published != null) {
      meta.delete(RetentionKey.PATH);
    } else if (!retention.isZero() && !wanted.equals(published)) {
      meta.put(RetentionKey.PATH, wanted);
    }
  }

  /** Moves the safe points toward {@code retention} before the timestamp {@code now}. */
  public void advance(Duration retention, long now) {
    publish(retention);
    long target =
        TimeStamp.compose(Math.max(0, TimeStamp.physicalMillis(now) - retention.toMillis()), 0);
    Map<GcScope, Long> due = new LinkedHashMap<>();
    for (GcStates.State state : gc.allStates()) {
      if (!gc.hasTidb(state.scope())) {
        long allowed =
            target > state.txnSafePoint()
                ? gc.advanceTxnSafePoint(state.scope().keyspaceId(), target).now()
                : Math.min(target, state.txnSafePoint());
        if (allowed > state.gcSafePoint()) {
          due.put(state.scope(), allowed);
        }
      }
    }
    if (due.isEmpty()) {
      return;
    }
    long resolved = resolveLocks.applyAsLong(Collections.max(due.values()));
    due.forEach((scope, allowed) -> raise(scope, Math.min(allowed, resolved)));
  }

  private void raise(GcScope scope, long safePoint) {
    if (safePoint > gc.gcSafePoint(scope)) {
      gc.advanceGcSafePoint(scope.keyspaceId(), safePoint);
      LOG.atInfo()
          .addKeyValue("keyspace_id", scope.keyspaceId())
          .addKeyValue("safe_point", safePoint)
          .log("advanced the GC safe point");
    }
  }
}
