package io.rutile.store.repair;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.loop.RecoveredRegions;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Offline repairs of a stopped store that bypass Raft: to serve the surviving data after a majority
 * is lost, or to remove a region that prevents the store from starting.
 *
 * <p>Each store has its own view of membership, so a change applies to this store only. Apply it to
 * all survivors before starting any of them. Epochs are unchanged; PD adopts what the surviving
 * leaders then report.
 */
public final class OfflineRepair {
  /** The peers of one region before and after a repair. */
  public record Change(long regionId, List<Peer> before, List<Peer> after) {}

  private final StoreRecords records;
  private final KvEngine engine;
  private final RaftLog log;

  public OfflineRepair(StoreRecords records) {
    this.records = records;
    this.engine = records.engine();
    this.log = records.log();
  }

  /**
   * Removes all peers on failed stores from the regions.
   *
   * @param regionIds the regions to change, or null for all
   * @param promoteLearner whether to promote a learner that is a region's only remaining peer
   * @throws OfflineRepairException if this store is listed as failed, or a region is not on this
   *     store
   */
  public List<Change> removeFailedStores(
      Set<Long> failed, @Nullable Set<Long> regionIds, boolean promoteLearner) {
    if (failed.contains(records.ident().getStoreId())) {
      throw new OfflineRepairException(
          "store "
              + records.ident().getStoreId()
              + " is the local store and cannot be listed as failed");
    }
    List<Change> changes = new ArrayList<>();
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (RegionLocalState state : liveRegions(regionIds)) {
        List<Peer> before = state.getRegion().getPeersList();
        List<Peer> after = survivors(before, failed, promoteLearner);
        if (!after.equals(before)) {
          long id = state.getRegion().getId();
          RegionLocalState.Builder changed = state.toBuilder();
          changed.getRegionBuilder().clearPeers().addAllPeers(after);
          batch.put(Cf.RAFT, LocalKeys.regionState(id), changed.build().toByteArray());
          changes.add(new Change(id, before, after));
        }
      }
      engine.write(batch, true);
    }
    return changes;
  }

  private static List<Peer> survivors(List<Peer> peers, Set<Long> failed, boolean promote) {
    List<Peer> remaining = new ArrayList<>();
    for (Peer peer : peers) {
      if (!failed.contains(peer.getStoreId())) {
        remaining.add(peer);
      }
    }
    if (promote && remaining.size() == 1 && remaining.getFirst().getRole() == PeerRole.Learner) {
      remaining.set(0, remaining.getFirst().toBuilder().setRole(PeerRole.Voter).build());
    }
    return remaining;
  }

  /** The given regions, or all if null, without tombstones. */
  private List<RegionLocalState> liveRegions(@Nullable Set<Long> regionIds) {
    List<RegionLocalState> states = records.regions();
    if (regionIds == null) {
      states.removeIf(state -> state.getState() == PeerState.Tombstone);
      return states;
    }
    List<RegionLocalState> found = new ArrayList<>();
    for (long id : regionIds) {
      RegionLocalState state = records.region(id).local();
      if (state == null) {
        throw new OfflineRepairException("region " + id + " not found on this store");
      }
      if (state.getState() != PeerState.Tombstone) {
        found.add(state);
      }
    }
    return found;
  }

  /**
   * Returns the regions whose log has an unapplied conf change. It will be applied once the region
   * has a leader again, and may bring lost peers back. To prevent that, {@link #dropUnappliedLog
   * drop} it, or start the store once before the repair.
   *
   * @param regionIds the regions to check, or null for all
   */
  public List<Long> unappliedMemberChanges(@Nullable Set<Long> regionIds) {
    List<Long> found = new ArrayList<>();
    for (RegionLocalState state : liveRegions(regionIds)) {
      long id = state.getRegion().getId();
      RaftApplyState apply = records.region(id).apply();
      long index = apply == null ? Long.MAX_VALUE : apply.getAppliedIndex() + 1;
      boolean hasConfChange = false;
      for (; index <= log.lastIndex(id) && !hasConfChange; index++) {
        Entry entry = records.entry(id, index);
        hasConfChange = entry != null && entry.getEntryType() != EntryType.EntryNormal;
      }
      if (hasConfChange) {
        found.add(id);
      }
    }
    return found;
  }

  /**
   * Truncates each region's log after its applied index, even if the entries are committed. This
   * lets a peer start if its log is corrupt there, or has an entry that cannot be applied.
   *
   * @param regionIds the regions to truncate, or null for all
   * @return the regions whose log was truncated
   */
  public List<Long> dropUnappliedLog(@Nullable Set<Long> regionIds) {
    List<Long> truncated = new ArrayList<>();
    RaftLogBatch batch = log.newBatch();
    for (RegionLocalState state : liveRegions(regionIds)) {
      long id = state.getRegion().getId();
      RaftApplyState apply = records.region(id).apply();
      if (apply == null) {
        throw new OfflineRepairException("region " + id + " has no apply state");
      }
      long applied = apply.getAppliedIndex();
      if (log.lastIndex(id) > applied) {
        truncateAfter(id, applied, batch);
        truncated.add(id);
      }
      RaftLocalState raft = records.region(id).raft();
      if (raft != null && raft.getHardState().getCommit() > applied) {
        RaftLocalState.Builder changed = raft.toBuilder().setLastIndex(0);
        changed.getHardStateBuilder().setCommit(applied);
        batch.putState(id, changed.build().toByteArray());
      }
    }
    if (!batch.isEmpty()) {
      log.write(batch, true);
    }
    return truncated;
  }

  /** Truncates the log after {@code last}, by appending that entry again. */
  private void truncateAfter(long regionId, long last, RaftLogBatch batch) {
    byte[] entry = log.entry(regionId, last);
    if (entry == null) {
      batch.reset(regionId, last + 1);
    } else {
      batch.append(regionId, last, List.of(entry));
    }
  }

  /**
   * Tombstones regions whose local peer has been removed according to PD, and deletes their data.
   *
   * @throws OfflineRepairException if a region still has a peer here, or is not newer than the
   *     local one
   */
  public void tombstone(List<Region> regions) {
    long storeId = records.ident().getStoreId();
    List<RegionLocalState> tombstones = new ArrayList<>();
    for (Region region : regions) {
      long id = region.getId();
      RegionLocalState local = records.region(id).local();
      if (local == null) {
        throw new OfflineRepairException("region " + id + " not found on this store");
      }
      if (local.getState() == PeerState.Tombstone) {
        continue;
      }
      if (StoreRecords.peerOn(storeId, region) != null) {
        throw new OfflineRepairException(
            "region " + id + " still has a peer on this store: remove the peer through PD first");
      }
      if (region.getRegionEpoch().getConfVer() <= local.getRegion().getRegionEpoch().getConfVer()) {
        throw new OfflineRepairException(
            "PD has region "
                + id
                + " at conf_ver "
                + region.getRegionEpoch().getConfVer()
                + ", which is not newer than this store's: remove the peer through PD first");
      }
      tombstones.add(local.toBuilder().setRegion(region).build());
    }
    writeTombstones(tombstones);
  }

  /** Tombstones regions without consulting PD, and deletes their data. */
  public void tombstoneByForce(Set<Long> regionIds) {
    writeTombstones(liveRegions(regionIds));
  }

  /**
   * Writes the given states as tombstones. A region's data is kept if it overlaps another live
   * region on this store.
   */
  private void writeTombstones(List<RegionLocalState> regions) {
    Set<Long> ids = Set.copyOf(regions.stream().map(state -> state.getRegion().getId()).toList());
    List<RegionLocalState> others = liveRegions(null);
    others.removeIf(state -> ids.contains(state.getRegion().getId()));
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (RegionLocalState state : regions) {
        long id = state.getRegion().getId();
        Region local = Objects.requireNonNull(records.region(id).local()).getRegion();
        if (others.stream().noneMatch(other -> StoreRecords.overlap(local, other.getRegion()))) {
          for (Cf cf : Cf.data()) {
            batch.deleteRange(
                cf,
                DataKeys.of(local.getStartKey().toByteArray()),
                DataKeys.endOf(local.getEndKey().toByteArray()));
          }
        }
        batch.delete(Cf.RAFT, LocalKeys.applyState(id));
        batch.put(
            Cf.RAFT,
            LocalKeys.regionState(id),
            state.toBuilder()
                .setState(PeerState.Tombstone)
                .clearMergeState()
                .build()
                .toByteArray());
      }
      engine.write(batch, true);
    }
    RaftLogBatch logs = log.newBatch();
    for (long id : ids) {
      if (log.lastIndex(id) > 0 || log.state(id) != null) {
        logs.remove(id);
      }
    }
    if (!logs.isEmpty()) {
      log.write(logs, true);
    }
  }

  /**
   * Recreates a lost region, empty and with its only peer on this store.
   *
   * @throws OfflineRepairException if its ID is in use here, or its range is empty or overlaps
   *     another region
   */
  public void recreate(Region region) {
    long id = region.getId();
    if (StoreRecords.peerOn(records.ident().getStoreId(), region) == null) {
      throw new OfflineRepairException("region " + id + " has no peer on this store");
    }
    if (!StoreRecords.overlap(region, region)) {
      throw new OfflineRepairException("region " + id + " has an empty key range");
    }
    if (records.region(id).local() != null || records.region(id).raft() != null) {
      throw new OfflineRepairException("region " + id + " already exists on this store");
    }
    for (RegionLocalState other : liveRegions(null)) {
      if (StoreRecords.overlap(region, other.getRegion())) {
        throw new OfflineRepairException(
            "region " + other.getRegion().getId() + " on this store overlaps that range");
      }
    }
    RecoveredRegions.writeEmpty(engine, region);
  }
}
