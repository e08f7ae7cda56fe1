package io.rutile.store.loop;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.peer.StoreCommand;
import io.rutile.store.peer.StoreContext;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.RegionImage;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Regions that a recovery founds where all replicas are lost: the keys live on, empty. */
public final class EmptyRegions {
  private static final Logger LOG = LoggerFactory.getLogger(EmptyRegions.class);

  private EmptyRegions() {}

  /**
   * Makes the region and tells its loop to found the peer.
   *
   * @param free whether the loop knows no peer of that region
   */
  static void found(
      StoreContext store, StoreCommand.FoundEmpty order, boolean free, Mailbox<StoreCommand> loop) {
    Region region = order.region();
    if (!free || !claim(store, region)) {
      LOG.atWarn()
          .addKeyValue("region_id", region.getId())
          .addKeyValue("region", region)
          .log("unsafe recovery: failed to create empty region, its ID or key range is in use");
      order.done().run();
      return;
    }
    store
        .workers()
        .background(() -> {
          write(store.engine(), region);
          loop.offer(new StoreCommand.Found(region, true));
          order.done().run();
        });
  }

  /** Takes the region's keys and its id, if nobody has them. */
  private static boolean claim(StoreContext store, Region region) {
    for (Peer peer : region.getPeersList()) {
      if (peer.getStoreId() == store.storeId()) {
        RegionImage image = new RegionImage(region, peer);
        return store.directory().overlapping(image.start(), image.end()).isEmpty()
            && store.directory().claimRange(image, List.of())
            && store.directory().claimForSplit(image);
      }
    }
    return false;
  }

  /** Makes the region durable, in place of whatever lies under its keys. Blocks on the disk. */
  public static void write(KvEngine engine, Region region) {
    byte[] start = DataKeys.of(region.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(region.getEndKey().toByteArray());
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (Cf cf : Cf.data()) {
        batch.deleteRange(cf, start, end);
      }
      batch.put(
          Cf.RAFT,
          LocalKeys.regionState(region.getId()),
          InitialStates.regionState(region).toByteArray());
      batch.put(
          Cf.RAFT, LocalKeys.applyState(region.getId()), InitialStates.applyState().toByteArray());
      engine.write(batch, true);
    }
  }
}
