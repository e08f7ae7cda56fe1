package io.rutile.server.node;

import io.rutile.backup.log.UnloggedWrites;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.engine.api.KvEngine;
import io.rutile.importer.ImportSettings;
import io.rutile.importer.Importer;
import io.rutile.importer.StoredFiles;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.store.Store;
import io.rutile.store.disk.DiskSpace;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The importer of a store, with what it needs around it: the way to other stores, and a look every
 * now and then for files that nobody takes in. Closing it waits for nothing.
 */
final class ImportWiring implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ImportWiring.class);

  private final ExecutorService blocking =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("import-", 0).factory());
  private final Timers timers;
  private final Importer importer;
  private volatile ImportSettings settings;

  /**
   * @param files the same as the store was opened with
   */
  ImportWiring(
      Store store,
      KvEngine engine,
      StoredFiles files,
      DiskSpace disk,
      APIVersion apiVersion,
      Peers peers,
      ImportSettings settings) {
    this.settings = settings;
    this.timers = peers.timers();
    this.importer =
        new Importer(
            new Importer.Parts(
                store,
                engine,
                files,
                new GrpcReplicaFiles(peers.channels(), peers.addresses(), blocking),
                peers.unlogged(),
                disk,
                apiVersion,
                peers.clock()),
            settings);
    tidyLater();
  }

  /** How to reach the rest of the cluster, and when. */
  record Peers(
      ChannelPool channels,
      StoreAddresses addresses,
      UnloggedWrites unlogged,
      Clock clock,
      Timers timers) {}

  void setSettings(ImportSettings changed) {
    settings = changed;
    importer.setSettings(changed);
  }

  Importer importer() {
    return importer;
  }

  private void tidyLater() {
    timers.after(
        settings.tidyInterval().toNanos(),
        () -> {
          if (!blocking.isShutdown()) {
            blocking.execute(this::tidy);
            tidyLater();
          }
        });
  }

  private void tidy() {
    try {
      importer.tidy();
    } catch (RuntimeException e) {
      LOG.warn("files of imports cannot be looked after", e);
    }
  }

  @Override
  public void close() {
    blocking.shutdownNow();
  }
}
