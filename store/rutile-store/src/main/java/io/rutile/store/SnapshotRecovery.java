package io.rutile.store;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.ApplyStates;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.snapshot.SnapshotFiles;
import io.rutile.store.snapshot.SnapshotInstaller;

/**
 * Finishes snapshot installations that a crash interrupted. Partly installed data is installed
 * again from its files, and a log that does not continue from the region's truncated index is
 * reset. The log is also reset if the peer, as leader, had applied entries that it had not yet
 * persisted. Runs before any peer is loaded.
 */
final class SnapshotRecovery {
  private final StoreOptions options;
  private final KvEngine engine;
  private final RaftLog log;

  SnapshotRecovery(StoreOptions options) {
    this.options = options;
    this.engine = options.engine();
    this.log = options.raftLog();
  }

  void run() {
    RaftLogBatch batch = log.newBatch();
    for (RegionLocalState state : LocalRecords.regionStates(engine)) {
      recover(state, batch);
    }
    if (!batch.isEmpty()) {
      log.write(batch, true);
    }
    SnapshotFiles.deleteAll(options.snapshotDir());
  }

  private void recover(RegionLocalState state, RaftLogBatch batch) {
    long regionId = state.getRegion().getId();
    if (state.getState() == PeerState.Tombstone
        && (log.lastIndex(regionId) > 0 || log.state(regionId) != null)) {
      batch.remove(regionId);
    }
    RaftApplyState applied = LocalRecords.applyState(engine, regionId);
    if (state.getState() == PeerState.Tombstone || applied == null) {
      return;
    }
    if (state.getState() == PeerState.Applying) {
      SnapshotInstaller.resume(
          engine,
          options.snapshotDir(),
          state.getRegion(),
          applied.getAppliedIndex(),
          applied.getCommitTerm());
    }
    RaftTruncatedState truncated =
        isAheadOfLog(regionId, applied)
            ? truncateAtApplied(regionId, applied)
            : applied.getTruncatedState();
    if (!logContinuesFrom(regionId, truncated)) {
      batch.reset(regionId, truncated.getIndex() + 1);
    }
  }

  /**
   * Whether the applied index is beyond the log. False if the log has lost synced entries or its
   * vote; such a log fails to open later.
   */
  private boolean isAheadOfLog(long regionId, RaftApplyState applied) {
    long last = Math.max(log.lastIndex(regionId), applied.getTruncatedState().getIndex());
    return last < applied.getAppliedIndex()
        && last >= ApplyStates.durableIndex(applied)
        && log.state(regionId) != null;
  }

  /** Treats the applied data as a snapshot that replaces the entries that never reached the log. */
  private RaftTruncatedState truncateAtApplied(long regionId, RaftApplyState applied) {
    RaftApplyState state =
        SnapshotInstaller.applyState(applied.getAppliedIndex(), applied.getCommitTerm());
    try (WriteBatch write = engine.newWriteBatch()) {
      write.put(Cf.RAFT, LocalKeys.applyState(regionId), state.toByteArray());
      engine.write(write, true);
    }
    return state.getTruncatedState();
  }

  private boolean logContinuesFrom(long regionId, RaftTruncatedState truncated) {
    long last = log.lastIndex(regionId);
    if (last == 0 || log.firstIndex(regionId) == truncated.getIndex() + 1) {
      return true;
    }
    byte[] entry = log.entry(regionId, truncated.getIndex());
    if (entry == null) {
      return false;
    }
    String description = "entry " + truncated.getIndex() + " of region " + regionId;
    return LocalRecords.parse(Entry.parser(), entry, description).getTerm() == truncated.getTerm();
  }
}
