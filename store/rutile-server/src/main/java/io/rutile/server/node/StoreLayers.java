package io.rutile.server.node;

import io.rutile.base.clock.Randoms;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.TsoRange;
import io.rutile.region.observe.RegionObserver;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.resolvedts.ResolvedTs;
import io.rutile.store.Store;
import io.rutile.store.StoreOptions;
import io.rutile.store.transport.GrpcRaftTransport;
import io.rutile.txn.pool.TaskPools;
import io.rutile.txn.scheduler.EngineFlowControl;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.storage.TxnStorage;
import java.io.IOException;
import java.util.List;

/**
 * The layers of a running store: replication, transactions, and the components above them. Each
 * layer is built on the previous layer. The hooks and observers through which replication calls the
 * higher layers are bound once those layers exist.
 */
record StoreLayers(
    ClusterMembership membership,
    GrpcRaftTransport transport,
    Store store,
    TxnStorage storage,
    DataMovement movement) {
  /**
   * Opens the layers in order. {@code linkListener} is notified of failed connections to other
   * stores.
   */
  static StoreLayers open(
      NodeContext context,
      StoreNetwork network,
      StoreData data,
      ClusterMembership membership,
      GrpcRaftTransport.Listener linkListener)
      throws IOException {
    TikvConfig config = context.config();
    LeadershipObserver leadership = new LeadershipObserver();
    ResolvedTs resolvedTs = new ResolvedTs(config.resolvedTs());
    Runnable onReadAboveSafeTs =
        config.resolvedTs().enabled() ? resolvedTs::requestEarlyRound : () -> {};
    ReplicationHooks hooks = new ReplicationHooks(config.storage().api(), onReadAboveSafeTs);
    DataMovement movement = new DataMovement(context.live());
    List<RegionObserver> observers =
        List.of(
            leadership, movement.lateCommits(), movement.feeds(), movement.logBackup(), resolvedTs);
    GrpcRaftTransport transport =
        network.raftTransport(context, membership.gateway(), linkListener);
    Store store = openStore(context, data, membership, transport, hooks, observers);
    membership.onOpened(store.storeId());
    TxnStorage storage = startTransactions(context, network, data, membership, store);
    membership.bind(store, storage);
    hooks.bind(storage);
    leadership.bind(storage);
    StoreLayers layers = new StoreLayers(membership, transport, store, storage, movement);
    layers.startResolvedTs(context, network, resolvedTs);
    layers.startDataMovement(context, network, data, resolvedTs, hooks);
    var imports = new GcWiring.Imports(data.imports(), movement.importer().admission());
    var safePoints =
        GcWiring.gcSafePoints(
            membership.pd(), config.storage().api(), membership.pdMetadata().metadata());
    var gc = GcWiring.start(storage, store, data.filter(), imports, safePoints, context.live());
    hooks.bindGc(gc);
    GcWiring.startRawExpiry(storage, gc, store, membership.pd(), context.live());
    return layers;
  }

  private static Store openStore(
      NodeContext context,
      StoreData data,
      ClusterMembership membership,
      GrpcRaftTransport transport,
      ReplicationHooks hooks,
      List<RegionObserver> observers) {
    TikvConfig config = context.config();
    StoreOptions options =
        new StoreOptions(
            config.raftstore(),
            data.engine(),
            data.log(),
            membership.gateway(),
            transport,
            context.clock(),
            membership.meta(),
            config.storage().api(),
            config.snapshotDir(),
            Randoms.system().create("store").nextLong(),
            data.space(),
            hooks,
            observers,
            context.metrics(),
            membership.fatal(),
            data.imports(),
            () -> CorruptFiles.reasonNotToRebuild(config));
    Store store = context.register(Store.open(options, /* reachable= */ false));
    context.live().onChange(changed -> store.configure(changed.raftstore()));
    return store;
  }

  private static TxnStorage startTransactions(
      NodeContext context,
      StoreNetwork network,
      StoreData data,
      ClusterMembership membership,
      Store store) {
    TikvConfig config = context.config();
    PdClient pd = membership.pd();
    StorageOptions options =
        new StorageOptions(
            config.storageSettings(),
            store,
            data.engine(),
            count -> pd.tsoBatch(count).thenApply(TsoRange::last),
            new GrpcDeadlockTransport(pd, membership.addresses(), network.channels()),
            membership.pdMetadata().clusterClock(),
            network.timers(),
            TaskPools.threads(context.clock(), context.metrics()),
            context.metrics(),
            context.memory());
    TxnStorage storage = context.register(TxnStorage.start(options));
    context.applyAndWatchConfig(current -> configure(storage, current));
    EngineFlowControl flow = storage.startFlowControl(config.flowControl());
    context.live().onChange(changed -> flow.setSettings(changed.flowControl()));
    if (config.resourceControl()) {
      var watch =
          new ResourceGroupWatch(
              pd::resourceGroups, storage.resourceGroups(), context.clock(), network.timers());
      context.register(watch).poll();
    }
    return storage;
  }

  private static void configure(TxnStorage storage, TikvConfig config) {
    StorageOptions.Settings changed = config.storageSettings();
    storage.setWriteLimits(
        changed.writes().pendingWriteThreshold(), changed.writes().memoryQuota());
    storage.setLocks(changed.locks());
    storage.setThreads(changed.reads(), changed.writes().threads());
    storage.setWriteQuota(config.quota());
    storage.topSql().setSettings(config.topSql());
  }

  private void startResolvedTs(NodeContext context, StoreNetwork network, ResolvedTs resolvedTs) {
    PdClient pd = membership.pd();
    TaskPools pools = TaskPools.threads(context.clock(), context.metrics());
    resolvedTs.start(
        new ResolvedTs.Dependencies(
            store,
            storage,
            pd::tso,
            new GrpcCheckLeaderClient(network.channels(), membership.addresses()),
            minResolvedTs -> pd.reportMinResolvedTs(store.storeId(), minResolvedTs),
            new FeedSubscribers(
                movement.feeds(), movement.logBackup(), context.live(), context.clock()),
            pools.create("resolved-ts", 1, Integer.MAX_VALUE),
            context.clock(),
            network.timers(),
            context.metrics()));
    context.live().onChange(changed -> resolvedTs.setSettings(changed.resolvedTs()));
    // Stop it before the store closes, because it reads the store's snapshots.
    context.onStop(resolvedTs);
  }

  private void startDataMovement(
      NodeContext context,
      StoreNetwork network,
      StoreData data,
      ResolvedTs resolvedTs,
      ReplicationHooks hooks) {
    context.onStop(movement);
    movement.start(
        new DataMovement.Dependencies(
            store,
            storage,
            data.engine(),
            data.space(),
            data.imports(),
            membership.pd(),
            network.channels(),
            membership.addresses(),
            resolvedTs,
            hooks::gcSafePoint,
            membership.pdMetadata().clusterClock(),
            network.timers(),
            context.metrics(),
            context.memory()));
  }
}
