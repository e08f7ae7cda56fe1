package io.rutile.store.peer.log;

import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.peer.api.LogAppend;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.snapshot.SnapshotInstaller;
import io.rutile.store.snapshot.SnapshotRegistry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Installs a snapshot that the Raft node has accepted. Owned by: store loop.
 *
 * <p>The peer's log writes are held back until the snapshot's files are in the engine. If the log
 * restarted first, a crash in between would leave a gap between the engine and the log.
 */
final class SnapshotReceiver {
  private final Replica replica;
  private @Nullable Snapshot installing;

  private boolean removalDeferred;

  private List<RegionLocalState> replacedRegions = List.of();
  private final List<LogAppend> deferredAppends = new ArrayList<>();

  SnapshotReceiver(Replica replica) {
    this.replica = replica;
  }

  void setReplacedRegions(List<RegionLocalState> regions) {
    replacedRegions = regions;
  }

  /** Makes the apply worker replace the region's data with the snapshot. */
  void install(Snapshot snapshot) {
    installing = snapshot;
    replica.onInstalling();
    replica.handle().publish(null); // Stop local reads of the data that is being replaced.
    StoreContext store = replica.store();
    long regionId = replica.regionId();
    long peerId = replica.peerId();
    PeerHost host = replica.host();
    List<RegionLocalState> replaced = replacedRegions;
    replacedRegions = List.of();
    host.apply(
        new ApplyCommand.Replace(
            regionId,
            () -> {
              store.hooks().beforeApplySnapshot();
              long startNanos = store.clock().monotonicNanos();
              SnapshotInstaller.install(
                  store.engine(), store.snapshotRegistry().directory(), snapshot, replaced);
              store
                  .metrics()
                  .snapshots()
                  .recordInstalled(store.clock().monotonicNanos() - startNanos);
              replaced.forEach(region -> host.dropLog(region.getRegion().getId()));
              store.snapshotRegistry().discard(SnapshotRegistry.keyOf(regionId, snapshot));
              host.post(regionId, new PeerCommand.SnapshotInstalled(regionId, peerId));
            }));
  }

  boolean deferIfInstalling(LogAppend append) {
    return installing != null && deferredAppends.add(append);
  }

  /**
   * Defers the peer's removal if a snapshot is being restored, because the range to remove is not
   * known yet. Returns whether the removal was deferred.
   */
  boolean deferRemoval() {
    removalDeferred |= replica.isRestoring();
    return replica.isRestoring();
  }

  /** Restarts the log after the snapshot, which the engine now holds. */
  void onInstalled(PeerCommand.SnapshotInstalled installed) {
    Snapshot snapshot = installing;
    if (snapshot == null || installed.peerId() != replica.peerId()) {
      return;
    }
    installing = null;
    replica.onInstalled();
    long index = snapshot.getMetadata().getIndex();
    deferredAppends.getFirst().restartAt(index + 1);
    deferredAppends.forEach(replica.host()::append);
    deferredAppends.clear();
  }

  /** Carries out a removal that was deferred while the snapshot was being restored. */
  void onRestored() {
    if (removalDeferred) {
      replica
          .host()
          .post(replica.regionId(), new PeerCommand.Tombstone(replica.regionId(), () -> {}));
    }
  }
}
