package io.rutile.server.node;

import io.rutile.backup.log.GapRecorder;
import io.rutile.backup.log.LogBackup;
import io.rutile.backup.log.LogCluster;
import io.rutile.backup.log.LogMetaStore;
import io.rutile.backup.log.PdLogMetaStore;
import io.rutile.backup.log.RemoteLogCluster;
import io.rutile.backup.log.UnloggedWrites;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.gap.LogGap;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.server.config.TikvConfig;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * Provides log backup with its threads and its access to the cluster. {@link LogGap}s (writes that
 * bypass the log) are recorded even with {@code log-backup.enable = false}, because the region may
 * move to a store that has log backup enabled.
 */
final class LogBackupWiring implements AutoCloseable {
  /** Platform threads, because scans call into RocksDB. */
  private final ExecutorService jobs =
      Executors.newThreadPerTaskExecutor(
          Thread.ofPlatform().daemon().name("log-backup-", 0).factory());

  private final ExecutorService pdCalls =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("log-gap-", 0).factory());
  private final LogBackup log;
  private final UnloggedWrites unloggedWrites;

  LogBackupWiring(
      LogBackup log, TikvConfig config, DataMovement.Dependencies deps, Consumer<LogGap> onGap) {
    APIVersion api = config.storage().api();
    LogMetaStore metaStore = new PdLogMetaStore(deps.pd());
    LogCluster cluster = new RemoteLogCluster(deps.pd(), deps.channels(), api, deps.clock());
    this.log = log;
    this.unloggedWrites = new GapRecorder(metaStore, cluster, deps.clock(), pdCalls, onGap);
    if (config.logBackup().enable()) {
      log.start(
          new LogBackup.Dependencies(
              deps.store().storeId(),
              deps.store(),
              api,
              metaStore,
              cluster,
              StorageOpener.REAL,
              deps.clock(),
              jobs,
              deps.resolvedTs()::onSubscribed,
              deps.resolvedTs()::advanceNow));
    }
    deps.metrics().registerReadings(log.readings());
    deps.metrics()
        .gauge("tikv_log_backup_enabled", "Whether log backup is enabled on this store")
        .labels()
        .setSource(() -> log.isEnabled() ? 1 : 0);
  }

  UnloggedWrites unloggedWrites() {
    return unloggedWrites;
  }

  /** Waits for the jobs, which hold snapshots of the store. */
  @Override
  public void close() {
    log.close();
    pdCalls.shutdownNow();
    jobs.shutdownNow();
    jobs.close();
  }
}
