package io.rutile.store.loop;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.proto.raftserverpb.Remnant;
import io.rutile.store.apply.LogTail;
import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.Remnants;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a peer with a tombstone, which distinguishes late messages from messages for a peer that
 * was added again. The peer's data is normally kept as a remnant (see {@link Remnants}). The
 * tombstone is durable before the peer's log is deleted, so that a crash in between leaves either
 * the whole peer or the tombstone. The write may wait for a flush, so it runs on a background
 * worker. Stateless.
 */
public final class PeerRemoval {
  private static final Logger LOG = LoggerFactory.getLogger(PeerRemoval.class);

  /** What to do with a removed peer's data. */
  enum DataPolicy {
    KEEP,
    /** Keep the data, and apply the log's unapplied writes to it. For unsafe recovery. */
    KEEP_WITH_LOG,
    DELETE
  }

  private PeerRemoval() {}

  /**
   * Decides whether to keep the peer's data. The data of a corrupt replica that a live leader has
   * removed is deleted, so that it does not delay the repair.
   *
   * @param rangeIsCurrent whether the peer's key range is known to be up to date. A peer that
   *     missed a split may hold the last copy of a split-off region.
   */
  static DataPolicy dataPolicy(StoreContext store, Peer peer, boolean rangeIsCurrent) {
    ReadView view = peer.handle().view();
    boolean isBeingRepaired =
        rangeIsCurrent
            && view != null
            && view.leaderId() != 0
            && store.directory().isQuarantined(peer.image().start(), peer.image().end());
    return isBeingRepaired ? DataPolicy.DELETE : DataPolicy.KEEP;
  }

  /**
   * Tombstones the peers that had applied their own removal when the store stopped. No other region
   * can have taken their ranges, which stay reserved until the tombstone is durable. Runs before
   * any peer is loaded.
   */
  public static void finishInterrupted(KvEngine engine, long storeId) {
    for (RegionLocalState state : LocalRecords.regionStates(engine)) {
      Region region = state.getRegion();
      if (LocalRecords.isBeingRemoved(state, storeId)) {
        LOG.atInfo()
            .addKeyValue("region_id", region.getId())
            .log("finishing interrupted peer removal");
        writeTombstone(engine, region);
      }
    }
  }

  /**
   * Reserves the peer's range at once. The returned task writes its tombstone and frees the range.
   */
  static Runnable prepare(StoreContext store, RegionImage image, DataPolicy policy) {
    if (!image.initialized()) {
      return () -> {};
    }
    store.directory().beginClearing(image);
    return () -> {
      KvEngine engine = store.engine();
      Region region = readOrDefaultIfCorrupt(() -> latestRegion(engine, image), image.region());
      Remnant applied =
          readOrDefaultIfCorrupt(() -> Remnants.of(engine, region), Remnants.of(region, 0, 0));
      writeTombstone(
          engine,
          region,
          batch -> {
            switch (policy) {
              case KEEP -> Remnants.put(batch, applied);
              case KEEP_WITH_LOG ->
                  Remnants.put(batch, LogTail.replay(store.raftLog(), applied, batch));
              case DELETE ->
                  Remnants.deleteRows(
                      batch, region.getStartKey().toByteArray(), region.getEndKey().toByteArray());
            }
          });
      store.directory().endClearing(image);
    };
  }

  /**
   * Returns the fallback if the read hits corruption. A store that exited over a corrupt record
   * could not restart, and it may hold the last copy of some regions.
   */
  static <T> T readOrDefaultIfCorrupt(Supplier<T> read, T fallback) {
    try {
      return read.get();
    } catch (EngineException e) {
      if (!EngineException.isCorruption(e)) {
        throw e;
      }
      return fallback;
    }
  }

  static void writeTombstone(KvEngine engine, Region region) {
    writeTombstone(engine, region, batch -> Remnants.put(batch, Remnants.of(engine, region)));
  }

  private static void writeTombstone(
      KvEngine engine, Region region, Consumer<WriteBatch> handleData) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      handleData.accept(batch);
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

  /**
   * Returns the newest metadata of the region. A split may have been applied since the store loop
   * took {@code image}, and the split-off regions must keep their data.
   */
  private static Region latestRegion(KvEngine engine, RegionImage image) {
    RegionLocalState stored = LocalRecords.regionState(engine, image.id());
    if (stored == null) {
      return image.region();
    }
    Region applied = stored.getRegion();
    return applied.getRegionEpoch().getVersion() > image.version() ? applied : image.region();
  }
}
