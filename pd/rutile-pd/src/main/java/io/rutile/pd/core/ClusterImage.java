package io.rutile.pd.core;

import io.rutile.base.heartbeat.RegionSizes;
import io.rutile.base.heartbeat.StoreConstraints;
import io.rutile.pd.config.PdConfig;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Everything that decisions are made from, at one moment. Immutable: schedulers and checkers are
 * functions of it, and readers on other threads see one whole.
 *
 * @param config the settings in force
 * @param stores every store by id, removed ones too
 * @param regions every region
 * @param nowNanos monotonic time of the image
 */
public record ClusterImage(
    PdConfig config, LongTree<StoreInfo> stores, RegionImage regions, long nowNanos) {

  public @Nullable StoreInfo store(long id) {
    return stores.get(id);
  }

  /** All stores in order of their ids. */
  public List<StoreInfo> storeList() {
    List<StoreInfo> list = new ArrayList<>(stores.size());
    stores.forEach((id, store) -> list.add(store));
    return list;
  }

  /** Stores that are not removed, in order of their ids. */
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
   * Whether the store certainly holds no region: the map has none there, and the store said so
   * itself or, when it is silent, the map lacks nothing. A map that was just taken over is empty
   * for every store.
   */
  public boolean isEmptied(StoreInfo store) {
    if (regions.onStore(store.id()).regionCount() > 0) {
      return false;
    }
    return store.hasReported() && !store.isRebuilding() && store.stats().getRegionCount() == 0
        || store.isDisconnected(nowNanos) && regions.isComplete();
  }

  /**
   * Whether the peer does its part: it keeps up, and its store is heard of. What the leader says of
   * it is late by minutes, and a new leader begins to count anew.
   */
  public boolean works(RegionInfo region, Peer peer) {
    return !isLost(region, peer) && !region.isPending(peer.getId());
  }

  /** Whether nothing is heard of the peer, by its leader or by PD. */
  public boolean isLost(RegionInfo region, Peer peer) {
    StoreInfo store = store(peer.getStoreId());
    return store == null || store.isDisconnected(nowNanos) || region.isDown(peer.getId());
  }

  /** Whether the store has been silent for {@code max-store-down-time}. */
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
    return strictest == null ? RegionSizes.ASSUMED : strictest;
  }

  /** Whether the peer's store has reported it as corrupt. */
  public boolean isDamaged(RegionInfo region, Peer peer) {
    StoreInfo store = store(peer.getStoreId());
    return store != null && store.damagedRegions().contains(region.id());
  }

  /** The region's voters that are not corrupt, on stores with that label. */
  public List<Peer> intactVoters(RegionInfo region, String labelKey, String value) {
    List<Peer> found = new ArrayList<>();
    for (Peer voter : region.voters()) {
      StoreInfo store = store(voter.getStoreId());
      if (store != null && store.label(labelKey).equals(value) && !isDamaged(region, voter)) {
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

  public ClusterImage at(long nanos) {
    return new ClusterImage(config, stores, regions, nanos);
  }
}
