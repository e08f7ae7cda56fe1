package io.rutile.store.loop;

import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.peer.api.PeerStart;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Loads a peer's {@link PeerStart} from the engine and the Raft log. Used by the thread that opens
 * the store, and by store loops. Has no state of its own.
 */
public final class PeerLoader {
  private final long storeId;
  private final KvEngine engine;
  private final RaftLog log;
  private final RegionDirectory directory;

  public PeerLoader(long storeId, KvEngine engine, RaftLog log, RegionDirectory directory) {
    this.storeId = storeId;
    this.engine = engine;
    this.log = log;
    this.directory = directory;
  }

  /** The states of all regions with a live peer on this store, by region ID. */
  public List<RegionLocalState> readLive() {
    return LocalRecords.regionStates(engine).stream()
        .filter(state -> state.getState() != PeerState.Tombstone)
        .toList();
  }

  /** A region's state, or null if it has no live peer on this store. */
  @Nullable RegionLocalState readLive(long regionId) {
    RegionLocalState state = LocalRecords.regionState(engine, regionId);
    return state == null || state.getState() == PeerState.Tombstone ? null : state;
  }

  /** Loads an existing peer, and adds it to the directory. */
  public PeerStart loadExisting(RegionLocalState state, int loopIndex) {
    Region region = state.getRegion();
    Peer self = localPeer(region);
    RegionHandle handle = new RegionHandle(region.getId(), self.getId(), loopIndex);
    directory.add(handle);
    RegionImage image = new RegionImage(region, self);
    directory.putRange(null, image);
    RaftLocalState raftState = raftState(region.getId());
    return new PeerStart(
        handle,
        image,
        state,
        applyState(region.getId()),
        raftState.hasHardState() ? raftState : InitialStates.raftState(raftState),
        false);
  }

  /** Loads the peer of a region that a split or unsafe recovery has just stored. */
  public PeerStart loadAfterSplit(Region region, int loopIndex) {
    Peer self = localPeer(region);
    RegionHandle handle = new RegionHandle(region.getId(), self.getId(), loopIndex);
    directory.add(handle);
    RaftLocalState raftState = raftState(region.getId());
    boolean fresh = !raftState.hasHardState();
    return new PeerStart(
        handle,
        new RegionImage(region, self),
        InitialStates.regionState(region),
        applyState(region.getId()),
        fresh ? InitialStates.raftState(raftState) : raftState,
        fresh);
  }

  /** Prepares the peer that a message is for. It stays uninitialized until it gets a snapshot. */
  public @Nullable PeerStart createUninitialized(RaftMessage message, int loopIndex) {
    long regionId = message.getRegionId();
    RegionHandle handle = new RegionHandle(regionId, message.getToPeer().getId(), loopIndex);
    if (!directory.add(handle)) {
      return null;
    }
    RaftLocalState raftState = raftState(regionId);
    return new PeerStart(
        handle,
        new RegionImage(Region.newBuilder().setId(regionId).build(), message.getToPeer()),
        RegionLocalState.getDefaultInstance(),
        RaftApplyState.getDefaultInstance(),
        raftState,
        !raftState.hasHardState());
  }

  private Peer localPeer(Region region) {
    for (Peer peer : region.getPeersList()) {
      if (peer.getStoreId() == storeId) {
        return peer;
      }
    }
    throw new CorruptionException(
        "KV:Raftstore:Corruption",
        "region " + region.getId() + " exists locally but has no peer on store " + storeId);
  }

  private RaftApplyState applyState(long regionId) {
    RaftApplyState stored = LocalRecords.applyState(engine, regionId);
    if (stored == null) {
      throw new CorruptionException(
          "KV:Raftstore:Corruption", "region " + regionId + " has no apply state");
    }
    return stored;
  }

  private RaftLocalState raftState(long regionId) {
    byte @Nullable [] stored = log.state(regionId);
    return stored == null
        ? RaftLocalState.getDefaultInstance()
        : LocalRecords.parse(
            RaftLocalState.parser(), stored, "the Raft state of region " + regionId);
  }
}
