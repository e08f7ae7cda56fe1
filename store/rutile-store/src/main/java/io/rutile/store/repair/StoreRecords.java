package io.rutile.store.repair;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.proto.raftserverpb.StoreIdent;
import io.rutile.store.region.ApplyStates;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads the records of a stopped store. */
public final class StoreRecords {
  private static final int READ_BATCH_BYTES = 4 << 20;

  private final KvEngine engine;
  private final RaftLog log;

  public StoreRecords(KvEngine engine, RaftLog log) {
    this.engine = engine;
    this.log = log;
  }

  KvEngine engine() {
    return engine;
  }

  RaftLog log() {
    return log;
  }

  /**
   * Reads the store's identity.
   *
   * @throws OfflineRepairException if the store was never bootstrapped
   */
  public StoreIdent ident() {
    byte[] stored = engine.get(Cf.RAFT, LocalKeys.storeIdent());
    if (stored == null) {
      throw new OfflineRepairException(
          "no store identity found: the data directory is not bootstrapped");
    }
    return LocalRecords.parse(StoreIdent.parser(), stored, "the store's identity");
  }

  /** The states of all regions, including tombstones, ordered by ID. */
  public List<RegionLocalState> regions() {
    return LocalRecords.regionStates(engine);
  }

  public RegionRecords region(long regionId) {
    RaftLocalState raft =
        parseOrNull(RaftLocalState.parser(), log.state(regionId), "the Raft state", regionId);
    return new RegionRecords(
        regionId,
        LocalRecords.regionState(engine, regionId),
        raft == null ? null : raft.toBuilder().setLastIndex(log.lastIndex(regionId)).build(),
        LocalRecords.applyState(engine, regionId));
  }

  private static <M extends Message> @Nullable M parseOrNull(
      Parser<M> parser, byte @Nullable [] bytes, String description, long regionId) {
    return bytes == null
        ? null
        : LocalRecords.parse(parser, bytes, description + " of region " + regionId);
  }

  /** An entry of a region's log, or null if the log does not have it. */
  public @Nullable Entry entry(long regionId, long index) {
    return parseOrNull(Entry.parser(), log.entry(regionId, index), "entry " + index, regionId);
  }

  /** The approximate size of a region's data in one CF. */
  public long size(Region region, Cf cf) {
    return engine.approximateSize(
        cf,
        DataKeys.of(region.getStartKey().toByteArray()),
        DataKeys.endOf(region.getEndKey().toByteArray()));
  }

  /** The regions whose local peer could not start, each with the reason. */
  public Map<Long, String> badRegions() {
    Map<Long, String> bad = new TreeMap<>();
    Map<Long, Region> healthy = new LinkedHashMap<>();
    long storeId = ident().getStoreId();
    for (RegionLocalState state : regions()) {
      if (state.getState() == PeerState.Tombstone
          || state.getState() == PeerState.Applying
          || LocalRecords.isBeingRemoved(state, storeId)) {
        // The peer is gone, or the next start installs its snapshot or finishes its removal.
        continue;
      }
      Region region = state.getRegion();
      String reason = findProblem(state, storeId);
      for (Region other : healthy.values()) {
        if (reason == null && overlap(region, other)) {
          reason = "its range overlaps region " + other.getId();
        }
      }
      if (reason == null) {
        healthy.put(region.getId(), region);
      } else {
        bad.put(region.getId(), reason);
      }
    }
    return bad;
  }

  static boolean overlap(Region one, Region other) {
    return Bytes.overlap(
        one.getStartKey().toByteArray(),
        one.getEndKey().toByteArray(),
        other.getStartKey().toByteArray(),
        other.getEndKey().toByteArray());
  }

  static @Nullable Peer peerOn(long storeId, Region region) {
    for (Peer peer : region.getPeersList()) {
      if (peer.getStoreId() == storeId) {
        return peer;
      }
    }
    return null;
  }

  private @Nullable String findProblem(RegionLocalState state, long storeId) {
    Region region = state.getRegion();
    long id = region.getId();
    if (peerOn(storeId, region) == null) {
      return "it has no peer on this store";
    }
    try {
      RegionRecords records = region(id);
      RaftApplyState apply = records.apply();
      if (apply == null) {
        return "it has no apply state";
      }
      long truncated = apply.getTruncatedState().getIndex();
      long last = Math.max(log.lastIndex(id), truncated);
      if (last < ApplyStates.durableIndex(apply)) {
        return "its Raft log ends at entry "
            + last
            + ", before applied index "
            + apply.getAppliedIndex();
      }
      RaftLocalState raft = records.raft();
      if (raft != null && raft.getHardState().getCommit() > last) {
        return "its Raft log ends at entry "
            + last
            + ", before commit index "
            + raft.getHardState().getCommit();
      }
      readLog(id, truncated + 1, last);
      return null;
    } catch (CorruptionException e) {
      return e.getMessage();
    }
  }

  /** Throws if an entry is missing or corrupt. */
  private void readLog(long regionId, long first, long last) {
    long next = first;
    while (next <= last) {
      List<byte[]> entries = log.entries(regionId, next, last + 1, READ_BATCH_BYTES);
      for (byte[] raw : entries) {
        Entry entry =
            LocalRecords.parse(Entry.parser(), raw, "entry " + next + " of region " + regionId);
        if (entry.getIndex() != next) {
          throw new CorruptionException(
              "KV:Raftstore:Corruption",
              "expected entry " + next + " in the Raft log, found entry " + entry.getIndex());
        }
        next++;
      }
    }
  }
}
