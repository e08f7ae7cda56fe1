package io.rutile.server.node;

import io.rutile.base.codec.TimeStamp;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RetentionKey;
import io.rutile.engine.api.EngineReader;
import io.rutile.importer.Admission;
import io.rutile.importer.StoredFiles;
import io.rutile.proto.importsstpb.SwitchMode;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.pdpb.GCBarrierInfo;
import io.rutile.proto.pdpb.GCState;
import io.rutile.proto.pdpb.GetAllKeyspacesGCStatesResponse;
import io.rutile.proto.pdpb.GlobalGCBarrierInfo;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.metadata.LocalPdMetadata;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.txn.gc.GcWorker;
import io.rutile.txn.gc.LocalRegions;
import io.rutile.txn.gc.SafePoints;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.raw.RawCollector;
import io.rutile.txn.storage.TxnStorage;
import io.rutile.txn.upgrade.OrphanSweep;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Connects MVCC GC and RawKV TTL expiry to PD's safe points, this store's regions and the live
 * configuration. Stateless.
 */
final class GcWiring {
  /** The import state that GC uses to detect a bulk load in progress. */
  record Imports(StoredFiles files, Admission admission) {}

  private GcWiring() {}

  /**
   * @param filter the compaction filter that the engine was opened with
   * @return the GC worker, which follows configuration changes
   */
  static GcWorker start(
      TxnStorage storage,
      Store store,
      VersionFilter filter,
      Imports imports,
      SafePoints.Source safePoints,
      LiveConfig live) {
    APIVersion api = live.current().storage().api();
    GcWorker worker =
        storage.startGc(
            () -> leaderRegions(store),
            () -> localRegions(store),
            safePoints,
            filter,
            live.current().gc(),
            () -> imports.admission().mode() == SwitchMode.Import);
    new OrphanSweep(
            worker.runtime(),
            new OrphanSweep.Host(
                api,
                LocalKeys.orphanSweep(),
                data -> imports.files().hasStaged() || isApplyingSnapshot(data)))
        .start();
    live.onChange(config -> worker.setSettings(config.gc()));
    storage
        .startTtlChecker(
            () -> localRegions(store),
            worker.runtime().compactions(),
            live.current().storage().ttlCheckPollInterval())
        .ifPresent(checker ->
            live.onChange(config -> checker.setInterval(config.storage().ttlCheckPollInterval())));
    return worker;
  }

  static void startRawExpiry(
      TxnStorage storage, GcWorker worker, Store store, PdClient pd, LiveConfig live) {
    if (live.current().storage().api() == APIVersion.V2) {
      storage.startRawExpiry(
          worker,
          () -> leaderRegions(store),
          () -> pd.gcStates().thenApply(GcWiring::safePointsFromBarriers),
          () -> live.current().storage().ttlCheckPollInterval());
    }
  }

  /**
   * Returns the highest safe points that the GC barriers allow. Tools that are unaware of keyspaces
   * set cluster-level barriers, so those apply to every keyspace.
   */
  static SafePoints safePointsFromBarriers(GetAllKeyspacesGCStatesResponse states) {
    long cluster = TimeStamp.MAX;
    for (GlobalGCBarrierInfo barrier : states.getGlobalGcBarriersList()) {
      cluster = minTs(cluster, barrier.getBarrierTs());
    }
    for (GCState state : states.getGcStatesList()) {
      cluster = state.getIsKeyspaceLevelGc() ? cluster : oldestBarrier(state, cluster);
    }
    Map<Integer, Long> keyspaces = new HashMap<>();
    for (GCState state : states.getGcStatesList()) {
      if (state.getIsKeyspaceLevelGc()) {
        keyspaces.put(state.getKeyspaceScope().getKeyspaceId(), oldestBarrier(state, cluster));
      }
    }
    return new SafePoints(cluster, keyspaces).exclusive();
  }

  private static long oldestBarrier(GCState state, long upperBound) {
    return state.getGcBarriersList().stream()
        .mapToLong(GCBarrierInfo::getBarrierTs)
        .reduce(upperBound, GcWiring::minTs);
  }

  private static long minTs(long a, long b) {
    return Long.compareUnsigned(a, b) < 0 ? a : b;
  }

  private static boolean isApplyingSnapshot(EngineReader data) {
    return LocalRecords.regionStates(data).stream()
        .anyMatch(state -> state.getState() == PeerState.Applying);
  }

  /** Returns the source of the safe points for GC. The store saves them in case PD loses them. */
  static SafePoints.Source gcSafePoints(PdClient pd, APIVersion api, LocalPdMetadata metadata) {
    SafePoints.Source source = withRetention(safePoints(pd, api), pd);
    return () -> source.newest().thenApply(metadata::onSafePoints);
  }

  /**
   * Adds the retention setting to the safe points. PD publishes the setting before it advances a
   * safe point, so the setting is read last.
   */
  private static SafePoints.Source withRetention(SafePoints.Source safePoints, PdClient pd) {
    return () ->
        safePoints
            .newest()
            .thenCompose(points -> RetentionKey.read(pd).thenApply(points::withRetention));
  }

  /**
   * Returns the store's effective safe points, which are one timestamp below PD's. The store runs
   * GC up to them and checks requests against them.
   *
   * <p>A starting TiCDC sets its GC barrier at S + 1, then reads and subscribes at S. Running GC up
   * to the barrier would remove a delete committed at S + 1, and the values that were visible at S.
   */
  static SafePoints.Source safePoints(PdClient pd, APIVersion api) {
    SafePoints.Source published =
        api == APIVersion.V2
            ? () -> pd.getGcSafePoint().thenCombine(pd.keyspaceGcSafePoints(), SafePoints::new)
            : () -> pd.getGcSafePoint().thenApply(SafePoints::ofCluster);
    return () -> published.newest().thenApply(SafePoints::exclusive);
  }

  private static List<LocalRegions.LocalRegion> localRegions(Store store) {
    return store.regions().stream()
        .map(region ->
            LocalRegions.LocalRegion.of(region.region(), store.storeId(), region.dataIndex()))
        .toList();
  }

  private static List<RawCollector.LeaderRegion> leaderRegions(Store store) {
    return store.regions().stream()
        .filter(RegionStatus::isLeader)
        .map(region ->
            new RawCollector.LeaderRegion(
                region.context(),
                region.region().getStartKey().toByteArray(),
                region.region().getEndKey().toByteArray(),
                region.dataIndex()))
        .toList();
  }
}
