package io.rutile.store.loop;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.Remnant;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.Remnants;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the regions with which unsafe recovery replaces lost regions. A new region takes over any
 * data that removed peers left in its range (see {@link Remnants}), and is empty elsewhere.
 * Stateless.
 */
public final class RecoveredRegions {
  private static final Logger LOG = LoggerFactory.getLogger(RecoveredRegions.class);

  private RecoveredRegions() {}

  /**
   * Stores the region, and tells its loop to create the peer.
   *
   * @param isIdFree whether the loop has no peer with that region ID
   */
  static void create(
      StoreContext store,
      StoreCommand.CreateRegion command,
      boolean isIdFree,
      Mailbox<StoreCommand> loop) {
    Region region = command.region();
    if (!isIdFree || !claim(store, region)) {
      LOG.atWarn()
          .addKeyValue("region_id", region.getId())
          .addKeyValue("region", region)
          .log("unsafe recovery: failed to create region, its ID or key range is in use");
      command.done().run();
      return;
    }
    store
        .workers()
        .install(() -> {
          store.hooks().beforeApplySnapshot();
          write(store.engine(), region, remnantsIn(store.engine(), region), false);
          store
              .workers()
              .background(() -> {
                store.engine().sync();
                loop.offer(new StoreCommand.CreatePeer(region, true));
                command.done().run();
              });
        });
  }

  /** Claims the region's range and ID, if both are free. */
  private static boolean claim(StoreContext store, Region region) {
    for (Peer peer : region.getPeersList()) {
      if (peer.getStoreId() == store.storeId()) {
        RegionImage image = new RegionImage(region, peer);
        if (!store.directory().claimForRecovery(image)) {
          return false;
        }
        KeyRange regionRange = new KeyRange(image.start(), image.end());
        if (store.quarantine().ranges().stream()
            .filter(regionRange::overlaps)
            .allMatch(range -> isInUse(store, range))) {
          return true;
        }
        store.directory().releaseClaim(region.getId());
      }
    }
    return false;
  }

  /**
   * Whether the range has a peer, or data of a removed peer. If it has neither, the corruption
   * repair may be about to delete the range.
   */
  private static boolean isInUse(StoreContext store, KeyRange range) {
    return !store.directory().overlapping(range.start(), range.end()).isEmpty()
        || !Remnants.overlapping(store.engine(), range.start(), range.end()).isEmpty();
  }

  /** Durably stores an empty region, and deletes any data in its range. Blocks on the disk. */
  public static void writeEmpty(KvEngine engine, Region region) {
    write(engine, region, List.of(), true);
  }

  private static List<Remnant> remnantsIn(KvEngine engine, Region region) {
    return Remnants.overlapping(
        engine, region.getStartKey().toByteArray(), region.getEndKey().toByteArray());
  }

  /**
   * Deletes the data in the region that is not covered by a remnant record. Earlier releases left
   * such data behind without recording it.
   */
  private static void deleteOutsideRemnants(WriteBatch batch, Region region, List<Remnant> kept) {
    byte[] from = region.getStartKey().toByteArray();
    byte[] end = region.getEndKey().toByteArray();
    for (Remnant remnant : kept) {
      byte[] start = remnant.getRegion().getStartKey().toByteArray();
      if (Bytes.compare(from, start) < 0) {
        Remnants.deleteRows(batch, from, start);
      }
      from = remnant.getRegion().getEndKey().toByteArray();
      if (from.length == 0) {
        return;
      }
    }
    if (end.length == 0 || Bytes.compare(from, end) < 0) {
      Remnants.deleteRows(batch, from, end);
    }
  }

  private static void write(KvEngine engine, Region region, List<Remnant> kept, boolean sync) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      deleteOutsideRemnants(batch, region, kept);
      Remnants.removeOverlap(engine, batch, region);
      InitialStates.put(batch, region);
      engine.write(batch, sync);
    }
  }
}
