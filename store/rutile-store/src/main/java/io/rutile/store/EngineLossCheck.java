package io.rutile.store;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.store.region.ApplyStates;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;

/**
 * Refuses to start a store whose engine has lost writes that the Raft log cannot replay. Stateless.
 *
 * <p>The engine syncs a truncation or a snapshot before the log drops the entries that it covers,
 * so no crash leaves the log ahead. A corrupt WAL does: RocksDB silently discards everything after
 * the first bad record. The check runs before the store writes anything, so that the log is still
 * usable once the engine is restored.
 */
final class EngineLossCheck {
  private EngineLossCheck() {}

  static void run(KvEngine engine, RaftLog log) {
    boolean hasStoreId = engine.get(Cf.RAFT, LocalKeys.storeIdent()) != null;
    log.forEachGroup(regionId -> {
      if (!hasStoreId) {
        throw dataLoss(
            "the Raft log holds region " + regionId + ", but the engine has no store ID");
      }
      check(engine, log, regionId);
    });
  }

  private static void check(KvEngine engine, RaftLog log, long regionId) {
    long firstIndex = log.firstIndex(regionId);
    String start = "the Raft log of region " + regionId + " starts at entry " + firstIndex;
    RaftApplyState applied = LocalRecords.applyState(engine, regionId);
    if (applied != null) {
      long expected = applied.getTruncatedState().getIndex() + 1;
      // If the log ends before the engine's state, it is the log that has lost data, and the peer
      // reports that when it loads.
      if (firstIndex > expected && log.lastIndex(regionId) >= ApplyStates.durableIndex(applied)) {
        throw dataLoss(start + ", but the engine expects entry " + expected);
      }
    } else if (firstIndex > InitialStates.LOG_INDEX + 1
        && LocalRecords.regionState(engine, regionId) == null) {
      // A log still at the initial index is fine: replaying the split will create the region.
      throw dataLoss(start + ", but the engine does not have the region");
    }
  }

  private static CorruptionException dataLoss(String evidence) {
    return new CorruptionException(
        ErrorCodes.ENGINE_DATA_LOSS,
        evidence
            + ": the engine has lost synced writes. Its WAL is corrupt (see the LOG file in its"
            + " directory), or the directory is an old copy. The Raft log was not changed. Restore"
            + " the engine directory, or remove this store from the cluster and restart it with an"
            + " empty data directory");
  }
}
