package io.rutile.store.loop;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.peer.StoreContext;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.RegionImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes a peer's data and leaves a tombstone, which tells late messages from those for a peer
 * that was added anew. Durable before the peer's log goes, so that a crash in between finds either
 * the whole peer or the tombstone. It may wait for a flush, so it runs on a background worker. The
 * engine frees the space later. Stateless.
 */
public final class PeerBurial {
  private static final Logger LOG = LoggerFactory.getLogger(PeerBurial.class);

  private PeerBurial() {}

  /**
   * Buries the peers that had applied their own removal when the store stopped. No other region can
   * have taken their ranges, which stay reserved until the tombstone is durable. Runs before any
   * peer is loaded.
   */
  public static void finishInterrupted(KvEngine engine, long storeId) {
    for (RegionLocalState state : LocalRecords.regionStates(engine)) {
      Region region = state.getRegion();
      if (LocalRecords.isBeingRemoved(state, storeId)) {
        LOG.atInfo()
            .addKeyValue("region_id", region.getId())
            .log("finishing interrupted peer removal");
        bury(engine, region);
      }
    }
  }

  /** Reserves the peer's range at once; returns the task that buries it and frees the range. */
  static Runnable prepare(StoreContext store, RegionImage image) {
    if (!image.initialized()) {
      return () -> {};
    }
    store.directory().beginClearing(image);
    return () -> {
      bury(store.engine(), image);
      store.directory().endClearing(image);
    };
  }

  /**
   * @param image of the region as the loop knew it: a split may have been applied since, whose
   *     other parts keep their data
   */
  static void bury(KvEngine engine, RegionImage image) {
    bury(engine, newest(engine, image));
  }

  static void bury(KvEngine engine, Region region) {
    byte[] start = DataKeys.of(region.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(region.getEndKey().toByteArray());
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (Cf cf : Cf.data()) {
        batch.deleteRange(cf, start, end);
      }
      batch.delete(Cf.RAFT, LocalKeys.applyState(region.getId()));
      batch.put(
          Cf.RAFT,
          LocalKeys.regionState(region.getId()),
          RegionLocalState.newBuilder()
              .setState(PeerState.Tombstone)
              .setRegion(region)
              .build()
              .toByteArray());
      engine.write(batch, true);
    }
  }

  private static Region newest(KvEngine engine, RegionImage image) {
    RegionLocalState stored = LocalRecords.regionState(engine, image.id());
    if (stored == null) {
      return image.region();
    }
    Region applied = stored.getRegion();
    return applied.getRegionEpoch().getVersion() > image.version() ? applied : image.region();
  }
}
