package io.rutile.store.peer.api;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.RegionObserver;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.agent.Workers;
import io.rutile.store.disk.RegionChangeGate;
import io.rutile.store.disk.StoreDisk;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.heal.Quarantine;
import io.rutile.store.liveness.StoreLiveness;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.settings.StoreMetrics;
import io.rutile.store.snapshot.SnapshotRegistry;
import io.rutile.store.transport.GlobalReplicationState;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The services that all peers of a store share. Each is thread-safe.
 *
 * @param settings the config, which may change at run time, except for most of {@code election} and
 *     {@code pools}
 * @param cachedLogBytes the total size of all peers' entry caches
 * @param workers the pools for tasks that may block
 * @param imports the uploaded SSTs that regions ingest
 */
public record StoreContext(
    long storeId,
    AtomicReference<RaftstoreConfig> settings,
    KvEngine engine,
    RaftLog raftLog,
    RegionDirectory directory,
    Quarantine quarantine,
    PdGateway pd,
    GlobalReplicationState replication,
    StoreDisk disk,
    RegionChangeGate regionChangeGate,
    StoreLiveness liveness,
    SnapshotRegistry snapshotRegistry,
    TxnHooks hooks,
    List<RegionObserver> observers,
    Clock clock,
    StoreMetrics metrics,
    StoreHealth health,
    AtomicLong cachedLogBytes,
    LogBacklog logBacklog,
    long seed,
    Workers workers,
    ImportedFiles imports) {

  /** The current settings. A caller that keeps the result misses online changes. */
  public RaftstoreConfig config() {
    return Objects.requireNonNull(settings.get());
  }
}
