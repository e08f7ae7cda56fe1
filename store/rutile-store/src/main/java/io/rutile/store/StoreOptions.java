package io.rutile.store;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.thread.Fatal;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.RegionObserver;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.disk.DiskSpace;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.transport.RaftTransport;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The dependencies and settings of a store. The engine, the Raft log and the PD gateway belong to
 * the caller, which closes them after the store; the store closes the transport.
 *
 * @param meta the metadata to register with PD: addresses, labels and version. The store fills in
 *     the ID
 * @param snapshotDir the directory for snapshot files; created if missing
 * @param seed the seed for all randomness in the store (election jitter). It also identifies this
 *     incarnation of the store, so it must differ after every restart
 * @param disk the source of disk usage
 * @param fatal the handler that ends the process when one of the store's threads fails; if it
 *     returns, the store closes
 * @param imports the uploaded SSTs that regions ingest
 * @param rebuildBlocker supplies the reason, if any, why the caller cannot rebuild the store after
 *     its metadata becomes corrupt; may block on disk
 */
public record StoreOptions(
    RaftstoreConfig config,
    KvEngine engine,
    RaftLog raftLog,
    PdGateway pd,
    RaftTransport transport,
    Clock clock,
    io.rutile.proto.metapb.Store meta,
    APIVersion apiVersion,
    Path snapshotDir,
    long seed,
    DiskSpace disk,
    TxnHooks hooks,
    List<RegionObserver> observers,
    MetricRegistry metrics,
    Fatal fatal,
    ImportedFiles imports,
    Supplier<Optional<String>> rebuildBlocker) {}
