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
 * Changes a store that does not run, in ways that Raft would never allow: to serve what is left
 * when a majority is destroyed, and to get rid of a region that keeps a store from starting.
 *
 * <p>Membership is what the store itself believes, so what is changed here holds for this store
 * only: all survivors have to be treated alike before any of them starts. Epochs stay as they are;
 * the placement driver takes over what the survivors' leaders then report.
 */
public final class StoreSurgery {
  /** What became of the members of one region. */
  public record Change(long regionId, List<Peer> before, List<Peer> after) {}

  private final StoreRecords records;
  private final KvEngine engine;
  private final RaftLog log;

  public StoreSurgery(StoreRecords records) {
    this.records = records;
    this.engine = records.engine();
    this.log = records.log();
  }

  /**
   * Strikes all peers on lost stores off the members of regions.
   *
   * @param regionIds which regions; null for all
   * @param promoteLearner whether a region with a single learner and no voter left goes on with the
   *     learner as voter
   * @throws SurgeryException when this store is among the lost, or a region is not here
   */
  public List<Change> removeFailedStores(
      Set<Long> failed, @Nullable Set<Long> regionIds, boolean promoteLearner) {
    if (failed.contains(records.ident().getStoreId())) {
      throw new SurgeryException(
          "store "
              + records.ident().getStoreId()
              + " is the local store and cannot be listed as failed");
    }
    List<Change> changes = new ArrayList<>();
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (RegionLocalState state : chosen(regionIds)) {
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
    List<Peer> left = new ArrayList<>();
    for (Peer peer : peers) {
      if (!failed.contains(peer.getStoreId())) {
        left.add(peer);
      }
    }
    if (promote && left.size() == 1 && left.getFirst().getRole() == PeerRole.Learner) {
      left.set(0, left.getFirst().toBuilder().setRole(PeerRole.Voter).build());
    }
    return left;
  }

  /** Living regions, all or those of that id. */
  private List<RegionLocalState> chosen(@Nullable Set<Long> regionIds) {
    List<RegionLocalState> states = records.regions();
    if (regionIds == null) {
      states.removeIf(state -> state.getState() == PeerState.Tombstone);
      return states;
    }
    List<RegionLocalState> found = new ArrayList<>();
    for (long id : regionIds) {
      RegionLocalState state = records.region(id).local();
      if (state == null) {
        throw new SurgeryException("region " + id + " not found on this store");
      }
      if (state.getState() != PeerState.Tombstone) {
        found.add(state);
      }
    }
    return found;
  }

  /**
   * Regions whose log holds a change of members beyond the applied entry. The change will be
   * applied once the region is led again, and may bring lost peers back; to {@link
   * #dropUnappliedLog drop} it first is what helps, or to start the store once before.
   *
   * @param regionIds which regions; null for all
   */
  public List<Long> unappliedMemberChanges(@Nullable Set<Long> regionIds) {
    List<Long> found = new ArrayList<>();
    for (RegionLocalState state : chosen(regionIds)) {
      long id = state.getRegion().getId();
      RaftApplyState apply = records.region(id).apply();
      long index = apply == null ? Long.MAX_VALUE : apply.getAppliedIndex() + 1;
      boolean change = false;
      for (; index <= log.lastIndex(id) && !change; index++) {
        Entry entry = records.entry(id, index);
        change = entry != null && entry.getEntryType() != EntryType.EntryNormal;
      }
      if (change) {
        found.add(id);
      }
    }
    return found;
  }

  /**
   * Cuts off what a region's log holds beyond the applied entry, committed or not, so that a peer
   * whose log is damaged there, or carries a change that cannot be applied, goes on without.
   *
   * @param regionIds which regions; null for all
   * @return the regions whose log was longer
   */
  public List<Long> dropUnappliedLog(@Nullable Set<Long> regionIds) {
    List<Long> cut = new ArrayList<>();
    RaftLogBatch batch = log.newBatch();
    for (RegionLocalState state : chosen(regionIds)) {
      long id = state.getRegion().getId();
      RaftApplyState apply = records.region(id).apply();
      if (apply == null) {
        throw new SurgeryException("region " + id + " has no apply state");
      }
      long applied = apply.getAppliedIndex();
      if (log.lastIndex(id) > applied) {
        cutAfter(id, applied, batch);
        cut.add(id);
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
    return cut;
  }

  /** To append an entry once more is what makes a log end with it. */
  private void cutAfter(long regionId, long last, RaftLogBatch batch) {
    byte[] entry = log.entry(regionId, last);
    if (entry == null) {
      batch.reset(regionId, last + 1);
    } else {
      batch.append(regionId, last, List.of(entry));
    }
  }

  /**
   * Makes tombstones of regions whose peers were removed from here, as the placement driver knows
   * them. Their data goes.
   *
   * @throws SurgeryException when one of them still has its peer here, or is not newer than what is
   *     known here
   */
  public void tombstone(List<Region> regions) {
    long storeId = records.ident().getStoreId();
    List<RegionLocalState> buried = new ArrayList<>();
    for (Region region : regions) {
      long id = region.getId();
      RegionLocalState here = records.region(id).local();
      if (here == null) {
        throw new SurgeryException("region " + id + " not found on this store");
      }
      if (here.getState() == PeerState.Tombstone) {
        continue;
      }
      if (StoreRecords.peerOn(storeId, region) != null) {
        throw new SurgeryException(
            "region " + id + " still has a peer on this store: remove the peer through PD first");
      }
      if (region.getRegionEpoch().getConfVer() <= here.getRegion().getRegionEpoch().getConfVer()) {
        throw new SurgeryException(
            "PD has region "
                + id
                + " at conf_ver "
                + region.getRegionEpoch().getConfVer()
                + ", which is not newer than this store's: remove the peer through PD first");
      }
      buried.add(here.toBuilder().setRegion(region).build());
    }
    bury(buried);
  }

  /** Makes tombstones of regions whatever others know of them. Their data goes. */
  public void tombstoneByForce(Set<Long> regionIds) {
    bury(chosen(regionIds));
  }

  /**
   * Each with the region as it is to stand in its tombstone. Data under keys that another living
   * region here holds as well stays.
   */
  private void bury(List<RegionLocalState> regions) {
    Set<Long> ids = Set.copyOf(regions.stream().map(state -> state.getRegion().getId()).toList());
    List<RegionLocalState> others = chosen(null);
    others.removeIf(state -> ids.contains(state.getRegion().getId()));
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (RegionLocalState state : regions) {
        long id = state.getRegion().getId();
        Region here = Objects.requireNonNull(records.region(id).local()).getRegion();
        if (others.stream().noneMatch(other -> StoreRecords.overlap(here, other.getRegion()))) {
          for (Cf cf : Cf.data()) {
            batch.deleteRange(
                cf,
                DataKeys.of(here.getStartKey().toByteArray()),
                DataKeys.endOf(here.getEndKey().toByteArray()));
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
   * Founds a region whose data is lost, empty, with its only peer here.
   *
   * @throws SurgeryException when its id or some of its keys are taken here, or its range is none
   */
  public void recreate(Region region) {
    long id = region.getId();
    if (StoreRecords.peerOn(records.ident().getStoreId(), region) == null) {
      throw new SurgeryException("region " + id + " has no peer on this store");
    }
    if (!StoreRecords.overlap(region, region)) {
      throw new SurgeryException("region " + id + " has an empty key range");
    }
    if (records.region(id).local() != null || records.region(id).raft() != null) {
      throw new SurgeryException("region " + id + " already exists on this store");
    }
    for (RegionLocalState other : chosen(null)) {
      if (StoreRecords.overlap(region, other.getRegion())) {
        throw new SurgeryException(
            "region " + other.getRegion().getId() + " on this store overlaps that range");
      }
    }
    RecoveredRegions.writeEmpty(engine, region);
  }
}
