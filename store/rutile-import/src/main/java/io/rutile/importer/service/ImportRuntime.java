package io.rutile.importer.service;

import io.rutile.backup.storage.StorageCache;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.clock.Timers;
import io.rutile.engine.api.DataFiles;
import io.rutile.importer.Importer;
import io.rutile.importer.ReplicaFiles;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An {@link Importer}'s runtime in a real store: connections to other stores and to external
 * storage, and a periodic cleanup of stale files. Closing it does not block.
 */
public final class ImportRuntime implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ImportRuntime.class);

  private final ExecutorService blocking =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("import-", 0).factory());
  private final StorageCache storages = new StorageCache();

  /**
   * How to reach other stores.
   *
   * @param resolve looks up a store's address
   * @param invalidate called for a store whose address may have changed
   */
  public record Peers(
      ChannelPool channels,
      LongFunction<CompletableFuture<ServerTarget>> resolve,
      LongConsumer invalidate) {}

  public ReplicaFiles replicaFiles(Peers peers, DataFiles files) {
    return new GrpcReplicaFiles(peers, files, blocking);
  }

  public StorageOpener storages() {
    return storages;
  }

  /** Cleans up at the importer's interval until this is closed. */
  public void scheduleCleanup(Importer importer, Timers timers) {
    timers.after(
        importer.settings().cleanupInterval().toNanos(),
        () -> {
          if (!blocking.isShutdown()) {
            blocking.execute(() -> cleanUp(importer));
            scheduleCleanup(importer, timers);
          }
        });
  }

  private void cleanUp(Importer importer) {
    try {
      storages.clear();
      importer.cleanUp();
    } catch (RuntimeException e) {
      LOG.warn("failed to clean up stale import SST files", e);
    }
  }

  @Override
  public void close() {
    blocking.shutdownNow();
    storages.clear();
  }
}
