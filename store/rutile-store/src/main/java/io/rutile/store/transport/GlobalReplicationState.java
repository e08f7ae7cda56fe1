package io.rutile.store.transport;

import io.rutile.base.error.Async;
import io.rutile.proto.replicationmodepb.ReplicationMode;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.proto.replicationmodepb.StoreDRAutoSyncStatus;
import io.rutile.store.pd.PdGateway;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What this store knows of the replication mode. Safe for use by any thread: it publishes one
 * immutable value at a time.
 *
 * <p>The placement driver says the mode when the store starts and with each answer to a heartbeat.
 * In the mode dr-auto-sync the labels of all stores are asked for each time, so that new stores and
 * changed labels are known one heartbeat later at most. Until a store's label is known, commits of
 * its regions wait for all members where they may not do without it.
 */
public final class GlobalReplicationState {
  private final PdGateway pd;
  private volatile ReplicationView view = ReplicationView.MAJORITY;
  private volatile ReplicationView taken = ReplicationView.MAJORITY;

  public GlobalReplicationState(PdGateway pd) {
    this.pd = pd;
  }

  public ReplicationView view() {
    return view;
  }

  /**
   * The placement driver says so.
   *
   * @param changed runs after each change of the view, on any thread
   */
  public void onStatus(ReplicationStatus status, Runnable changed) {
    update(known -> known.with(status), changed);
    if (status.getMode() == ReplicationMode.DR_AUTO_SYNC) {
      Async.thenAccept(pd.allStores(), stores -> update(known -> known.with(stores), changed));
    }
  }

  private void update(UnaryOperator<ReplicationView> change, Runnable changed) {
    synchronized (this) {
      ReplicationView next = change.apply(view);
      if (next.equals(view)) {
        return;
      }
      view = next;
    }
    changed.run();
  }

  /** All peers of the store go by this view, or by a newer one. */
  public void onTaken(ReplicationView followed) {
    taken = followed;
  }

  /** What the placement driver is told; null where a majority always does. */
  public @Nullable StoreDRAutoSyncStatus taken() {
    ReplicationView followed = taken;
    return followed.stateId() == 0
        ? null
        : StoreDRAutoSyncStatus.newBuilder()
            .setState(followed.state())
            .setStateId(followed.stateId())
            .build();
  }
}
