package io.rutile.store.transport;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import io.rutile.proto.replicationmodepb.ReplicationMode;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.raft.quorum.CommitGroups;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * The replication mode and the data center of each store. Immutable.
 *
 * @param status the latest status from PD
 * @param groupOfStore a positive group number for each store ID; omits stores without the label
 */
public record ReplicationView(ReplicationStatus status, Map<Long, Long> groupOfStore) {
  static final ReplicationView MAJORITY =
      new ReplicationView(ReplicationStatus.getDefaultInstance(), Map.of());

  private static final long UNKNOWN_GROUP = 0;

  private boolean isDrAutoSync() {
    return status.getMode() == ReplicationMode.DR_AUTO_SYNC;
  }

  /** The ID of the DR state, which changes with each transition; 0 in majority mode. */
  public long stateId() {
    return isDrAutoSync() ? status.getDrAutoSync().getStateId() : 0;
  }

  /** The DR state. Majority mode behaves like ASYNC. */
  public DRAutoSyncState state() {
    return isDrAutoSync() ? status.getDrAutoSync().getState() : DRAutoSyncState.ASYNC;
  }

  /**
   * Whether messages may be sent to the store. While one data center runs alone, it sends nothing
   * to the other. The other data center therefore stays at the state from when both were in sync,
   * and is consistent across regions.
   */
  public boolean isReachable(long storeId) {
    return !isDrAutoSync()
        || status.getDrAutoSync().getAvailableStoresCount() == 0
        || status.getDrAutoSync().getAvailableStoresList().contains(storeId);
  }

  /** The number of the store's data center, or 0 if it is unknown. */
  public long groupOf(long storeId) {
    return groupOfStore.getOrDefault(storeId, UNKNOWN_GROUP);
  }

  public CommitGroups groupsOf(Region region) {
    Map<Long, Long> groups = new HashMap<>();
    for (Peer peer : region.getPeersList()) {
      groups.put(peer.getId(), groupOf(peer.getStoreId()));
    }
    return CommitGroups.of(groups);
  }

  /** Applies a status from PD, unless it is older than the current one. */
  ReplicationView with(ReplicationStatus latest) {
    ReplicationView next = new ReplicationView(latest, groupOfStore);
    if (isDrAutoSync() && next.isDrAutoSync() && next.stateId() < stateId()) {
      return this;
    }
    boolean sameKey =
        latest.getDrAutoSync().getLabelKey().equals(status.getDrAutoSync().getLabelKey());
    return sameKey ? next : new ReplicationView(latest, Map.of());
  }

  /** Groups the stores by the value of their label. */
  ReplicationView with(List<Store> stores) {
    Map<Long, String> values = new HashMap<>();
    for (Store store : stores) {
      for (StoreLabel label : store.getLabelsList()) {
        if (label.getKey().equals(status.getDrAutoSync().getLabelKey())) {
          values.put(store.getId(), label.getValue());
        }
      }
    }
    List<String> sortedValues = new ArrayList<>(new TreeSet<>(values.values()));
    Map<Long, Long> groups = new HashMap<>();
    values.forEach((store, value) -> groups.put(store, sortedValues.indexOf(value) + 1L));
    return new ReplicationView(status, Map.copyOf(groups));
  }
}
