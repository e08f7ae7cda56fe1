package io.rutile.store.loop;

import io.rutile.engine.api.EngineException;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.log.PeerStorage;
import io.rutile.store.snapshot.SnapshotBuilder;
import io.rutile.store.snapshot.SnapshotFiles;
import io.rutile.store.snapshot.SnapshotPace;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the snapshots that leaders ask for. Runs on a background worker. Stateless. */
final class SnapshotBuilds {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotBuilds.class);

  private SnapshotBuilds() {}

  /** Returns null if the region cannot be copied now. */
  static @Nullable Snapshot run(StoreContext store, long regionId, long requestedNanos) {
    long began = store.clock().monotonicNanos();
    store.metrics().snapshots().makes(began - requestedNanos);
    Snapshot made = build(store, regionId);
    if (made != null) {
      long bytes = SnapshotFiles.dataOf(made).getFileSize();
      store.metrics().snapshots().made(store.clock().monotonicNanos() - began, bytes);
    } else {
      store.metrics().snapshots().notMade();
    }
    return made;
  }

  private static @Nullable Snapshot build(StoreContext store, long regionId) {
    SnapshotPace pace = store.snapshotRegistry().pace();
    try {
      return SnapshotBuilder.build(
          store.engine(),
          bytes -> pace.throttle(bytes, store.config().snapshots().ioMaxBytesPerSecond()),
          store.snapshotRegistry().directory(),
          regionId,
          PeerStorage::confStateOf);
    } catch (EngineException e) {
      if (!store.quarantine().onReadFailure(regionId, e)) {
        throw e;
      }
      return null;
    } catch (SnapshotFiles.SnapshotException e) {
      LOG.atWarn()
          .addKeyValue("region_id", regionId)
          .setCause(e)
          .log("failed to generate snapshot");
      return null;
    }
  }
}
