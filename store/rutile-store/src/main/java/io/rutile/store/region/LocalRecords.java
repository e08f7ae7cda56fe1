package io.rutile.store.region;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the store's own records from the raft CF. Stateless. */
public final class LocalRecords {
  private LocalRecords() {}

  /** The stored states of all regions, tombstones included, ordered by region ID. */
  public static List<RegionLocalState> regionStates(EngineReader engine) {
    List<RegionLocalState> states = new ArrayList<>();
    try (EngineIterator it =
        engine.iterator(
            Cf.RAFT,
            LocalKeys.regionStatesStart(),
            LocalKeys.regionStatesEnd(),
            ReadOptions.DEFAULT)) {
      for (it.seekToFirst(); it.valid(); it.next()) {
        states.add(parseRegionState(LocalKeys.regionOf(it.key()), it.value()));
      }
    }
    return states;
  }

  /**
   * The stored state of a region, which may be a tombstone; null if it was never initialized here.
   */
  public static @Nullable RegionLocalState regionState(EngineReader engine, long regionId) {
    byte[] stored = engine.get(Cf.RAFT, LocalKeys.regionState(regionId));
    return stored == null ? null : parseRegionState(regionId, stored);
  }

  /** The apply state of a region; null if it has no initialized peer here. */
  public static @Nullable RaftApplyState applyState(EngineReader engine, long regionId) {
    byte[] stored = engine.get(Cf.RAFT, LocalKeys.applyState(regionId));
    return stored == null
        ? null
        : parse(RaftApplyState.parser(), stored, "the apply state of region " + regionId);
  }

  /** The region's version in the last snapshot installed here; 0 if none is recorded. */
  public static long snapshotVersion(EngineReader engine, long regionId) {
    byte[] stored = engine.get(Cf.RAFT, LocalKeys.snapshotEpoch(regionId));
    return stored == null
        ? 0
        : parse(RegionEpoch.parser(), stored, "the snapshot epoch of region " + regionId)
            .getVersion();
  }

  private static RegionLocalState parseRegionState(long regionId, byte[] stored) {
    return parse(RegionLocalState.parser(), stored, "the state of region " + regionId);
  }

  /**
   * Parses a stored record.
   *
   * @param description the record's name, for the error message
   * @throws CorruptionException if the bytes cannot be parsed
   */
  public static <M> M parse(Parser<M> parser, byte[] bytes, String description) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          "KV:Raftstore:Corruption", description + " cannot be decoded", e);
    }
  }

  /**
   * Whether the store's peer has applied its own removal and awaits its tombstone. A removal leaves
   * other peers and raises conf_ver; any other record without a peer on the store is corrupt.
   */
  public static boolean isBeingRemoved(RegionLocalState state, long storeId) {
    Region region = state.getRegion();
    return state.getState() != PeerState.Tombstone
        && region.getPeersCount() > 0
        && region.getPeersList().stream().noneMatch(peer -> peer.getStoreId() == storeId)
        && region.getRegionEpoch().getConfVer() > InitialStates.EPOCH.getConfVer();
  }
}
