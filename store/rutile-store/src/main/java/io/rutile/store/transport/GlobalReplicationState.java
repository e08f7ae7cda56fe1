package io.rutile.store.transport;

import io.rutile.base.error.Async;
import io.rutile.proto.replicationmodepb.ReplicationMode;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.proto.replicationmodepb.StoreDRAutoSyncStatus;
import io.rutile.store.pd.PdGateway;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The store's view of the replication mode. Thread-safe: it publishes one immutable value at a
 * time.
 *
 * <p>PD sends the mode at store startup and in each store heartbeat response. In dr-auto-sync mode,
 * the labels of all stores are fetched each time, so new stores and changed labels are at most one
 * heartbeat stale. While a store's label is unknown, commits that depend on it wait for all of the
 * region's voters.
 */
public final class GlobalReplicationState {
  private final PdGateway pd;
  private volatile ReplicationView view = ReplicationView.MAJORITY;
  private volatile ReplicationView appliedView = ReplicationView.MAJORITY;

  public GlobalReplicationState(PdGateway pd) {
    this.pd = pd;
  }

  public ReplicationView view() {
    return view;
  }

  /** Applies a status from PD. {@code onChange} runs after each view change, on any thread. */
  public void onStatus(ReplicationStatus status, Runnable onChange) {
    update(current -> current.with(status), onChange);
    if (status.getMode() == ReplicationMode.DR_AUTO_SYNC) {
      Async.thenAccept(pd.allStores(), stores -> update(current -> current.with(stores), onChange));
    }
  }

  private void update(UnaryOperator<ReplicationView> change, Runnable onChange) {
    synchronized (this) {
      ReplicationView next = change.apply(view);
      if (next.equals(view)) {
        return;
      }
      view = next;
    }
    onChange.run();
  }

  /** Records that all peers of the store have adopted this view or a newer one. */
  public void onApplied(ReplicationView applied) {
    appliedView = applied;
  }

  /** The status to report to PD; null in majority mode. */
  public @Nullable StoreDRAutoSyncStatus appliedStatus() {
    ReplicationView applied = appliedView;
    return applied.stateId() == 0
        ? null
        : StoreDRAutoSyncStatus.newBuilder()
            .setState(applied.state())
            .setStateId(applied.stateId())
            .build();
  }
}
