package io.rutile.pd.core;

import io.rutile.base.heartbeat.RegionSizes;
import io.rutile.base.heartbeat.StoreConstraints;
import io.rutile.pd.config.PdConfig;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the cluster's settings, stores and regions. It is immutable, so schedulers,
 * checkers and other threads get a consistent view.
 *
 * @param config the effective settings
 * @param stores every store by ID, including tombstones
 * @param nowNanos the monotonic time of the snapshot
 */
public record ClusterImage(
    PdConfig config, LongTree<StoreInfo> stores, RegionImage regions, long nowNanos) {

  public @Nullable StoreInfo store(long id) {
    return stores.get(id);
  }

  /** All stores, in ID order. */
  public List<StoreInfo> storeList() {
    List<StoreInfo> list = new ArrayList<>(stores.size());
    stores.forEach((id, store) -> list.add(store));
    return list;
  }

  /** The stores that are not tombstones, in ID order. */
  public List<StoreInfo> liveStores() {
    List<StoreInfo> list = new ArrayList<>(stores.size());
    stores.forEach((id, store) -> {
      if (!store.isRemoved()) {
        list.add(store);
      }
    });
    return list;
  }

  /**
   * Whether the store is known to hold no regions. The region map must show none on the store, but
   * that is not enough, because a new PD leader's map starts empty. The store must also have
   * reported zero regions, or be disconnected while the map is complete.
   */
  public boolean isDrained(StoreInfo store) {
    if (regions.onStore(store.id()).regionCount() > 0) {
      return false;
    }
    return store.hasReported() && !store.isRebuilding() && store.stats().getRegionCount() == 0
        || store.isDisconnected(nowNanos) && regions.isComplete();
  }

  /**
   * Whether the peer is neither {@linkplain #isLost lost} nor pending. The store's state matters
   * because a leader takes minutes to report a down peer, and a new leader restarts that timer.
   */
  public boolean isHealthy(RegionInfo region, Peer peer) {
    return !isLost(region, peer) && !region.isPending(peer.getId());
  }

  /** Whether the peer's leader reports it down, or its store is unknown or disconnected. */
  public boolean isLost(RegionInfo region, Peer peer) {
    StoreInfo store = store(peer.getStoreId());
    return store == null || store.isDisconnected(nowNanos) || region.isDown(peer.getId());
  }

  /** Whether the store has sent no heartbeat for {@code max-store-down-time}. */
  public boolean isDown(StoreInfo store) {
    return store.silentNanos(nowNanos) >= config.schedule().maxStoreDownTime().duration().toNanos();
  }

  /** The strictest split settings among the region's stores, since any of them may lead it. */
  public RegionSizes regionSizes(RegionInfo region) {
    RegionSizes strictest = null;
    for (Peer peer : region.peers()) {
      StoreInfo store = store(peer.getStoreId());
      StoreConstraints constraints = store == null ? null : store.constraints();
      if (constraints != null) {
        RegionSizes sizes = constraints.regionSizes();
        strictest = strictest == null ? sizes : strictest.min(sizes);
      }
    }
    return strictest == null ? RegionSizes.TIKV_DEFAULTS : strictest;
  }

  /** Whether the peer's store has reported it as corrupt. */
  public boolean isCorrupt(RegionInfo region, Peer peer) {
    StoreInfo store = store(peer.getStoreId());
    return store != null && store.corruptRegions().contains(region.id());
  }

  /** Returns the region's voters that are not corrupt and whose store has the given label. */
  public List<Peer> intactVoters(RegionInfo region, String labelKey, String value) {
    List<Peer> found = new ArrayList<>();
    for (Peer voter : region.voters()) {
      StoreInfo store = store(voter.getStoreId());
      if (store != null && store.label(labelKey).equals(value) && !isCorrupt(region, voter)) {
        found.add(voter);
      }
    }
    return found;
  }

  public ClusterImage withStore(StoreInfo store) {
    return new ClusterImage(config, stores.put(store.id(), store), regions, nowNanos);
  }

  public ClusterImage withoutStore(long id) {
    return new ClusterImage(config, stores.remove(id), regions, nowNanos);
  }

  public ClusterImage withRegions(RegionImage changed) {
    return new ClusterImage(config, stores, changed, nowNanos);
  }

  public ClusterImage withConfig(PdConfig changed) {
    return new ClusterImage(changed, stores, regions, nowNanos);
  }

  public ClusterImage withTime(long nanos) {
    return new ClusterImage(config, stores, regions, nanos);
  }
}
