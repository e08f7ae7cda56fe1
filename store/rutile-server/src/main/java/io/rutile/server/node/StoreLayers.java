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
 * Replication, transactions, and the components above them. Each layer is built on the one before;
 * the hooks and observers through which replication calls upward are bound once their layer exists.
 */
record StoreLayers(
    ClusterMembership member,
    GrpcRaftTransport transport,
    Store store,
    TxnStorage storage,
    DataMovement movement) {
  /**
   * Opens the layers in order.
   *
   * @param links notified of failed connections to other stores
   */
  static StoreLayers open(
      NodeContext context,
      Wire wire,
      StoreData data,
      ClusterMembership member,
      GrpcRaftTransport.Listener links)
      throws IOException {
    TikvConfig config = context.config();
    LeadershipObserver leadership = new LeadershipObserver();
    ResolvedTs resolvedTs = new ResolvedTs(config.resolvedTs());
    Runnable earlyReads = config.resolvedTs().enabled() ? resolvedTs::hurry : () -> {};
    ReplicationHooks hooks = new ReplicationHooks(config.storage().api(), earlyReads);
    DataMovement movement = new DataMovement(context.live());
    List<RegionObserver> observers =
        List.of(leadership, movement.lateCommits(), movement.feeds(), movement.log(), resolvedTs);
    GrpcRaftTransport transport = wire.raftTransport(context, member.gateway(), links);
    Store store = openStore(context, data, member, transport, hooks, observers);
    member.onOpened(store.storeId());
    TxnStorage storage = startTransactions(context, wire, data, member, store);
    member.bind(store, storage);
    hooks.bind(storage);
    leadership.bind(storage);
    StoreLayers layers = new StoreLayers(member, transport, store, storage, movement);
    layers.startResolvedTs(context, wire, resolvedTs);
    layers.startDataMovement(context, wire, data, resolvedTs, hooks);
    var imports = new GcWiring.Imports(data.imports(), movement.importer().admission());
    var safePoints =
        GcWiring.forCollection(member.pd(), config.storage().api(), member.memory().kept());
    var gc = GcWiring.start(storage, store, data.filter(), imports, safePoints, context.live());
    hooks.bindCollection(gc);
    GcWiring.startRawExpiry(storage, gc, store, member.pd(), context.live());
    return layers;
  }

  private static Store openStore(
      NodeContext context,
      StoreData data,
      ClusterMembership member,
      GrpcRaftTransport transport,
      ReplicationHooks hooks,
      List<RegionObserver> observers) {
    TikvConfig config = context.config();
    StoreOptions options =
        new StoreOptions(
            config.raftstore(),
            data.engine(),
            data.log(),
            member.gateway(),
            transport,
            context.clock(),
            member.meta(),
            config.storage().api(),
            config.snapshotDir(),
            Randoms.system().create("store").nextLong(),
            data.space(),
            hooks,
            observers,
            context.metrics(),
            member.fatal(),
            data.imports(),
            () -> CorruptFiles.rebuildObstacle(config));
    Store store = context.opened(Store.open(options, /* reachable= */ false));
    context.live().onChange(changed -> store.configure(changed.raftstore()));
    return store;
  }

  private static TxnStorage startTransactions(
      NodeContext context, Wire wire, StoreData data, ClusterMembership member, Store store) {
    TikvConfig config = context.config();
    PdClient pd = member.pd();
    StorageOptions options =
        new StorageOptions(
            config.storageSettings(),
            store,
            data.engine(),
            count -> pd.tsoBatch(count).thenApply(TsoRange::last),
            new GrpcDeadlockTransport(pd, member.addresses(), wire.channels()),
            member.memory().time(),
            wire.timers(),
            TaskPools.threads(context.clock(), context.metrics()),
            context.metrics(),
            context.memory());
    TxnStorage storage = context.opened(TxnStorage.start(options));
    context.follow(now -> configure(storage, now));
    EngineFlowControl flow = storage.startFlowControl(config.flowControl());
    context.live().onChange(changed -> flow.setSettings(changed.flowControl()));
    if (config.resourceControl()) {
      var watch =
          new ResourceGroupWatch(
              pd::resourceGroups, storage.resourceGroups(), context.clock(), wire.timers());
      context.opened(watch).poll();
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

  private void startResolvedTs(NodeContext context, Wire wire, ResolvedTs resolvedTs) {
    PdClient pd = member.pd();
    TaskPools pools = TaskPools.threads(context.clock(), context.metrics());
    resolvedTs.start(
        new ResolvedTs.Parts(
            store,
            storage,
            pd::tso,
            new GrpcCheckLeaderClient(wire.channels(), member.addresses()),
            least -> pd.reportMinResolvedTs(store.storeId(), least),
            new FeedFollowers(movement.feeds(), movement.log(), context.live(), context.clock()),
            pools.create("resolved-ts", 1, Integer.MAX_VALUE),
            context.clock(),
            wire.timers(),
            context.metrics()));
    context.live().onChange(changed -> resolvedTs.setSettings(changed.resolvedTs()));
    // Stop it before the store closes, because it reads the store's snapshots.
    context.onStop(resolvedTs);
  }

  private void startDataMovement(
      NodeContext context,
      Wire wire,
      StoreData data,
      ResolvedTs resolvedTs,
      ReplicationHooks hooks) {
    context.onStop(movement);
    movement.start(
        new DataMovement.Parts(
            store,
            storage,
            data.engine(),
            data.space(),
            data.imports(),
            member.pd(),
            wire.channels(),
            member.addresses(),
            resolvedTs,
            hooks::collectedUpTo,
            member.memory().time(),
            wire.timers(),
            context.metrics(),
            context.memory()));
  }
}
