package io.rutile.store;

import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.agent.Workers;
import io.rutile.store.disk.DiskActivity;
import io.rutile.store.disk.DiskFullRetryEngine;
import io.rutile.store.disk.RegionChangeGate;
import io.rutile.store.disk.StoreDisk;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.heal.Quarantine;
import io.rutile.store.liveness.StoreLiveness;
import io.rutile.store.loop.PeerLoader;
import io.rutile.store.loop.PeerRemoval;
import io.rutile.store.loop.StopRecord;
import io.rutile.store.loop.StoreAgents;
import io.rutile.store.pd.BlockingPdCalls;
import io.rutile.store.peer.api.LogBacklog;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.Remnants;
import io.rutile.store.settings.ElectionConfig;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.settings.StoreMetrics;
import io.rutile.store.snapshot.SnapshotRegistry;
import io.rutile.store.transport.GlobalReplicationState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Wires a store together without starting threads. The store's actors ({@link StoreAgents}) are
 * then either driven by a simulator, or given threads by {@link Store#open}.
 */
public record StoreAssembly(
    Store store, StoreAgents agents, RegionDirectory directory, StoreHealth health) {

  /** Recovers the local state, registers the store with PD and loads its peers. */
  public static StoreAssembly of(StoreOptions options) {
    try {
      Files.createDirectories(options.snapshotDir());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    EngineLossCheck.run(options.engine(), options.raftLog());
    long storeId = new StoreIdentity(options).establish();
    RegionDirectory directory = new RegionDirectory();
    AtomicReference<RaftstoreConfig> settings = new AtomicReference<>(options.config());
    Workers workers = new Workers(options.config().pools().snapshotBuilders());
    StoreDisk disk = new StoreDisk(options.disk());
    DiskActivity activity =
        new DiskActivity(options.clock(), options.config().heartbeat().inspect());
    StoreContext context =
        new StoreContext(
            storeId,
            settings,
            new DiskFullRetryEngine(options.engine(), disk, activity),
            options.raftLog(),
            directory,
            new Quarantine(directory),
            options.pd(),
            new GlobalReplicationState(options.pd()),
            disk,
            new RegionChangeGate(options.clock()),
            liveness(options, storeId),
            new SnapshotRegistry(
                options.engine().files(),
                options.snapshotDir(),
                options.config().snapshots().maxConcurrentReceive(),
                options.config().snapshots().maxConcurrentSend(),
                options.clock()),
            options.hooks(),
            List.copyOf(options.observers()),
            options.clock(),
            new StoreMetrics(options.metrics()),
            new StoreHealth(activity),
            new AtomicLong(),
            new LogBacklog(options.clock()),
            options.seed(),
            workers,
            options.imports());
    PeerLoader loader = new PeerLoader(storeId, options.engine(), options.raftLog(), directory);
    Remnants.reconcile(options.engine());
    PeerRemoval.finishInterrupted(options.engine(), storeId);
    StopRecord lastStop = StopRecord.take(options.engine().files(), options.snapshotDir());
    new SnapshotRecovery(options).run();
    StoreAgents agents =
        new StoreAgents(
            context,
            loader,
            options.transport(),
            options.metrics(),
            options.fatal(),
            options.rebuildBlocker());
    for (RegionLocalState state : loader.readLive()) {
      agents.load(state, lastStop);
    }
    agents.restoreQuarantine();
    agents.onReplication(
        new BlockingPdCalls(options.clock())
            .await(() -> options.pd().putStore(options.meta().toBuilder().setId(storeId).build())));
    options.pd().onReconnected(agents::resendRegionHeartbeats);
    options.pd().setOperatorListener(agents::onOperatorStep);
    return new StoreAssembly(
        new MultiRaftStore(
            context, agents, options.pd().clusterId(), options.engine().cachedRows()),
        agents,
        directory,
        context.health());
  }

  private static StoreLiveness liveness(StoreOptions options, long storeId) {
    ElectionConfig election = options.config().election();
    return new StoreLiveness(
        new StoreLiveness.Identity(
            options.pd().clusterId(),
            storeId,
            options.seed(),
            election.livenessTimeout(),
            election.storeLivenessMaxTimeout(),
            election.baseTick().multipliedBy(election.noticeTicks())),
        options.clock());
  }
}
