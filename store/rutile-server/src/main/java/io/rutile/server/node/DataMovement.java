package io.rutile.server.node;

import io.rutile.backup.export.BackupEndpoint;
import io.rutile.backup.log.LogBackup;
import io.rutile.backup.log.UnloggedWrites;
import io.rutile.backup.storage.Storages;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.client.pd.PdClient;
import io.rutile.engine.api.KvEngine;
import io.rutile.importer.Importer;
import io.rutile.importer.StoredFiles;
import io.rutile.importer.service.ImportRuntime;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.resolvedts.LateCommitCheck;
import io.rutile.server.resolvedts.ResolvedTs;
import io.rutile.store.Store;
import io.rutile.store.disk.DiskSpace;
import io.rutile.txn.gc.GcProgress;
import io.rutile.txn.pool.TaskPools;
import io.rutile.txn.storage.TxnStorage;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Wires up the components that move data into and out of a store: import, backup, CDC and log
 * backup.
 *
 * <p>CDC and log backup are created before the store, so that they observe its very first change.
 * All components start working at {@link #start}. Close this before the store, whose snapshots they
 * read.
 */
final class DataMovement implements AutoCloseable {
  /** The dependencies of {@link #start}. */
  record Dependencies(
      Store store,
      TxnStorage storage,
      KvEngine engine,
      DiskSpace space,
      StoredFiles files,
      PdClient pd,
      ChannelPool channels,
      StoreAddresses addresses,
      ResolvedTs resolvedTs,
      GcProgress gcProgress,
      Clock clock,
      Timers timers,
      MetricRegistry metrics,
      MemoryQuota memory) {}

  private static final int FEED_THREADS = 2;

  private final LiveConfig live;
  private final TikvConfig config;
  private final ChangeFeeds feeds;
  private final LogBackup logBackup;
  private final LateCommitCheck lateCommits;
  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private @Nullable UnloggedWrites unloggedWrites;
  private @Nullable Importer importer;
  private @Nullable BackupEndpoint backups;

  DataMovement(LiveConfig live) {
    this.live = live;
    this.config = live.current();
    this.feeds = new ChangeFeeds(config.feeds());
    this.lateCommits = new LateCommitCheck(feeds);
    this.logBackup = new LogBackup(config.logBackup());
    live.onChange(changed -> {
      feeds.setSettings(changed.feeds());
      logBackup.setSettings(changed.logBackup());
    });
  }

  void start(Dependencies deps) {
    LogBackupWiring logWiring = new LogBackupWiring(logBackup, config, deps, feeds::onGap);
    started.push(logWiring);
    unloggedWrites = logWiring.unloggedWrites();
    startFeeds(deps);
    lateCommits.start(
        new LateCommitCheck.Dependencies(
            deps.store().readProgress(),
            deps.engine(),
            unloggedWrites()::onLateCommit,
            deps.clock(),
            deps.metrics()));
    openImports(deps);
    openBackups(deps);
  }

  ChangeFeeds feeds() {
    return feeds;
  }

  LateCommitCheck lateCommits() {
    return lateCommits;
  }

  LogBackup logBackup() {
    return logBackup;
  }

  /** Available after {@link #start}. */
  UnloggedWrites unloggedWrites() {
    return Objects.requireNonNull(unloggedWrites);
  }

  /** Available after {@link #start}. */
  Importer importer() {
    return Objects.requireNonNull(importer);
  }

  /** Available after {@link #start}. */
  BackupEndpoint backups() {
    return Objects.requireNonNull(backups);
  }

  private void startFeeds(Dependencies deps) {
    TaskPools pools = TaskPools.threads(deps.clock(), deps.metrics());
    feeds.start(
        new ChangeFeeds.Dependencies(
            deps.store(),
            deps.engine(),
            config.storage().api(),
            deps.storage()::resolveRaw,
            GcWiring.safePoints(deps.pd(), config.storage().api()),
            unloggedWrites()::since,
            deps.gcProgress(),
            pools.create("cdc-scan", config.feeds().scans(), 1),
            pools.create("cdc", FEED_THREADS, 1),
            deps.clock(),
            deps.timers()),
        deps.resolvedTs()::onSubscribed,
        deps.resolvedTs()::resolveNow);
    feeds.registerMetrics(deps.metrics());
    started.push(feeds);
  }

  private void openImports(Dependencies deps) {
    ImportRuntime runtime = new ImportRuntime();
    started.push(runtime);
    ImportRuntime.Peers peers =
        new ImportRuntime.Peers(
            deps.channels(), deps.addresses()::resolve, deps.addresses()::invalidate);
    Importer newImporter =
        new Importer(
            new Importer.Dependencies(
                deps.store(),
                deps.engine(),
                deps.files(),
                runtime.replicaFiles(peers, deps.engine().files()),
                unloggedWrites(),
                deps.space(),
                config.storage().api(),
                deps.clock(),
                runtime.storages(),
                deps.memory()),
            config.imports());
    runtime.scheduleCleanup(newImporter, deps.timers());
    live.onChange(changed -> newImporter.setSettings(changed.imports()));
    importer = newImporter;
  }

  private void openBackups(Dependencies deps) {
    ExecutorService workers =
        Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("backup-", 0).factory());
    started.push(workers::shutdownNow);
    BackupEndpoint endpoint =
        new BackupEndpoint(
            new BackupEndpoint.Dependencies(
                deps.store(),
                deps.engine(),
                deps.storage().concurrency(),
                deps.storage().retention(),
                deps.storage().resourceGroups().quota(),
                config.storage().api(),
                Path.of(config.storage().dataDir()).resolve("backup"),
                deps.clock(),
                workers,
                backend -> Storages.open(backend, live.current().backup().partBytes()),
                deps.memory()),
            config.backup());
    live.onChange(changed -> endpoint.setSettings(changed.backup()));
    backups = endpoint;
  }

  /** Closes the started components in reverse order, even if some of them fail. */
  @Override
  public void close() {
    StartupTask.closeAll(started);
  }
}
