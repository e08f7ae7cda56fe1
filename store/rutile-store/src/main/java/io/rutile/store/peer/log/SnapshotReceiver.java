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

  /** The peer has to go as soon as it has restored its snapshot. */
  private boolean removalDeferred;

  private List<RegionLocalState> replacedRegions = List.of();
  private final List<LogAppend> held = new ArrayList<>();

  SnapshotReceiver(Replica replica) {
    this.replica = replica;
  }

  /** The next snapshot covers these regions, whose peers here are gone from memory. */
  void setReplacedRegions(List<RegionLocalState> regions) {
    replacedRegions = regions;
  }

  /** The node has taken a snapshot: its data is put in place by the apply worker. */
  void install(Snapshot snapshot) {
    installing = snapshot;
    replica.onInstalling();
    replica.handle().publish(null); // nobody may read what is being replaced
    StoreContext store = replica.store();
    long regionId = replica.regionId();
    long peerId = replica.peerId();
    PeerHost host = replica.host();
    List<RegionLocalState> gone = replacedRegions;
    replacedRegions = List.of();
    host.apply(
        new ApplyCommand.Replace(
            regionId,
            () -> {
              store.hooks().onForeignData();
              long began = store.clock().monotonicNanos();
              SnapshotInstaller.install(
                  store.engine(), store.snapshotRegistry().directory(), snapshot, gone);
              store.metrics().snapshots().installed(store.clock().monotonicNanos() - began);
              gone.forEach(region -> host.dropLog(region.getRegion().getId()));
              store.snapshotRegistry().discard(SnapshotRegistry.keyOf(regionId, snapshot));
              host.post(regionId, new PeerCommand.SnapshotInstalled(regionId, peerId));
            }));
  }

  /** Keeps log writes back while a snapshot is being put in place; false when none is. */
  boolean hold(LogAppend append) {
    return installing != null && held.add(append);
  }

  /**
   * While a snapshot is on its way into the engine nobody here knows yet what is to be removed with
   * the peer: it goes afterwards. Returns whether it has to wait.
   */
  boolean deferRemoval() {
    removalDeferred |= replica.isRestoring();
    return replica.isRestoring();
  }

  /** The engine holds the snapshot: the log may begin after it. */
  void onInstalled(PeerCommand.SnapshotInstalled installed) {
    Snapshot snapshot = installing;
    if (snapshot == null || installed.peerId() != replica.peerId()) {
      return;
    }
    installing = null;
    replica.onInstalled();
    long index = snapshot.getMetadata().getIndex();
    held.getFirst().restartAt(index + 1);
    held.forEach(replica.host()::append);
    held.clear();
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
