package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.backup.export.BackupEndpoint;
import io.rutile.backup.export.BackupSettings;
import io.rutile.backup.log.GapRecorder;
import io.rutile.backup.log.LogBackup;
import io.rutile.backup.log.LogCluster;
import io.rutile.backup.log.LogSettings;
import io.rutile.backup.storage.Storages;
import io.rutile.base.clock.Randoms;
import io.rutile.base.clock.Timers;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.text.Texts;
import io.rutile.cdc.CdcSettings;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.coprocessor.request.Coprocessor;
import io.rutile.importer.ImportException;
import io.rutile.importer.ImportSettings;
import io.rutile.importer.Importer;
import io.rutile.importer.StoredFiles;
import io.rutile.importer.Upload;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.SwitchMode;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Region;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.RegionObserver;
import io.rutile.server.resolvedts.LateCommitCheck;
import io.rutile.server.resolvedts.ResolvedTs;
import io.rutile.server.resolvedts.ResolvedTsSettings;
import io.rutile.server.resolvedts.ResolvedTsSubscribers;
import io.rutile.server.service.RangeDeletions;
import io.rutile.store.Store;
import io.rutile.store.testing.SimDisk;
import io.rutile.txn.storage.RawKv;
import io.rutile.txn.storage.TxnKv;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * One incarnation of a store's resolved ts, CDC, log backup, backup and import. These are the
 * production classes, wired as the server wires them, with fibers in place of threads and {@link
 * SimRpc} in place of gRPC.
 */
final class MovementStore implements SimTxnLayer.Extension {
  private static final Duration RESOLVE_INTERVAL = Duration.ofSeconds(1);
  private static final long CHECK_LEADER_NANOS = 5 * SimWorld.SECOND;
  private static final long UPLOAD_NANOS = 10 * SimWorld.SECOND;
  private static final Coprocessor.Settings COPROCESSOR_SETTINGS =
      ConfigRecords.defaults(Coprocessor.Settings.class);
  private static final ResolvedTsSettings RESOLVED_TS =
      new ResolvedTsSettings(true, Duration.ofSeconds(5), 1L << 20);

  /** The settings that all stores of a cluster share. */
  record Settings(CdcSettings cdc, LogSettings log, BackupSettings backup, long memoryBytes) {
    /**
     * Returns random settings, with quotas that range from a few values to more than a run writes.
     */
    static Settings random(SplittableRandom random) {
      Duration flushInterval = Duration.ofSeconds(random.nextInt(2, 12));
      return new Settings(
          new CdcSettings(RESOLVE_INTERVAL, 8 * quota(random), 2, 2, 0),
          new LogSettings(true, flushInterval, quota(random), RESOLVE_INTERVAL),
          new BackupSettings(2, quota(random), Storages.PART_BYTES),
          quota(random));
    }

    static long quota(SplittableRandom random) {
      return (2L << 10) << (2 * random.nextInt(4));
    }
  }

  final ChangeFeeds feeds;
  final LogBackup log;
  final LateCommitCheck lateCommits;
  private final int index;
  private final Path directory;
  private final MovementCluster cluster;
  private final ResolvedTs resolvedTs = new ResolvedTs(RESOLVED_TS);
  private final StoredFiles files;
  private final Settings settings;
  private final MemoryQuota memory;
  private SimTxnLayer.@Nullable Dependencies parts;
  private @Nullable Importer importer;
  private @Nullable RangeDeletions deletions;
  private @Nullable Coprocessor coprocessor;
  private @Nullable BackupEndpoint backups;

  MovementStore(MovementCluster cluster, int index, Settings settings, Path directory) {
    this.cluster = cluster;
    this.index = index;
    this.settings = settings;
    this.memory = new MemoryQuota(settings.memoryBytes());
    this.directory = directory;
    this.feeds = new ChangeFeeds(settings.cdc());
    this.lateCommits = new LateCommitCheck(feeds);
    this.log = new LogBackup(settings.log());
    this.files = new StoredFiles(directory.resolve("import"));
  }

  @Override
  public APIVersion api() {
    return cluster.layout.api();
  }

  @Override
  public void onEarlyRead() {
    resolvedTs.requestEarlyRound();
  }

  @Override
  public List<RegionObserver> observers() {
    return List.of(lateCommits, feeds, log, resolvedTs);
  }

  @Override
  public ImportedFiles imports() {
    return files;
  }

  @Override
  public void onOpened(SimTxnLayer.Dependencies dependencies) {
    parts = dependencies;
    startResolvedTs(dependencies);
    LogCluster logCluster = new SimLogCluster(cluster, id());
    GapRecorder gaps =
        new GapRecorder(
            cluster.pd, logCluster, dependencies.fibers(), dependencies.fibers(), feeds::onGap);
    startFeeds(dependencies, gaps);
    startLog(dependencies, logCluster);
    lateCommits.start(
        new LateCommitCheck.Dependencies(
            dependencies.store().readProgress(),
            dependencies.engine(),
            gaps::onLateCommit,
            dependencies.fibers(),
            new MetricRegistry()));
    importer = newImporter(dependencies, gaps);
    deletions = new RangeDeletions(dependencies.storage().txn(), gaps);
    coprocessor =
        new Coprocessor(
            dependencies.storage(),
            dependencies.fibers(),
            Randoms.seeded(index),
            COPROCESSOR_SETTINGS);
    backups = newBackupEndpoint(dependencies);
  }

  private Importer newImporter(SimTxnLayer.Dependencies dependencies, GapRecorder gaps) {
    return new Importer(
        new Importer.Dependencies(
            dependencies.store(),
            dependencies.engine(),
            files,
            this::replicate,
            gaps,
            new SimDisk(),
            api(),
            dependencies.fibers(),
            cluster.bucket.opener(index),
            memory),
        ConfigRecords.defaults(ImportSettings.class));
  }

  private BackupEndpoint newBackupEndpoint(SimTxnLayer.Dependencies dependencies) {
    return new BackupEndpoint(
        new BackupEndpoint.Dependencies(
            dependencies.store(),
            dependencies.engine(),
            dependencies.storage().concurrency(),
            dependencies.storage().retention(),
            dependencies.storage().resourceGroups().quota(),
            api(),
            directory.resolve("backup"),
            dependencies.fibers(),
            dependencies.fibers(),
            cluster.bucket.opener(index),
            memory),
        settings.backup());
  }

  @Override
  public boolean isRestoring() {
    return importer().admission().mode() == SwitchMode.Import;
  }

  private void startFeeds(SimTxnLayer.Dependencies dependencies, GapRecorder gaps) {
    feeds.start(
        new ChangeFeeds.Dependencies(
            dependencies.store(),
            dependencies.engine(),
            api(),
            dependencies.storage()::resolveRaw,
            () -> CompletableFuture.completedFuture(cluster.gc.currentSafePoints()),
            gaps::since,
            dependencies.hooks()::gcSafePoint,
            dependencies.pool(),
            dependencies.pool(),
            dependencies.fibers(),
            dependencies.timers()),
        resolvedTs::onSubscribed,
        resolvedTs::resolveNow);
  }

  private void startLog(SimTxnLayer.Dependencies dependencies, LogCluster logCluster) {
    log.start(
        new LogBackup.Dependencies(
            id(),
            dependencies.store(),
            api(),
            cluster.pd,
            logCluster,
            cluster.bucket.opener(index),
            dependencies.fibers(),
            dependencies.fibers(),
            resolvedTs::onSubscribed,
            resolvedTs::advanceNow));
    log.subscribe(cluster::announce); // Subscribing does not block, since there is no task yet.
  }

  private void startResolvedTs(SimTxnLayer.Dependencies dependencies) {
    resolvedTs.start(
        new ResolvedTs.Dependencies(
            dependencies.store(),
            dependencies.storage(),
            () -> CompletableFuture.completedFuture(dependencies.placement().timestamp()),
            (to, request) ->
                cluster.rpc.send(
                    id(),
                    to,
                    dependencies.timers(),
                    CHECK_LEADER_NANOS,
                    peer -> ClusterSteps.checkLeader(peer.store(), request)),
            minResolvedTs -> {},
            new Subscribers(),
            dependencies.pool(),
            dependencies.fibers(),
            dependencies.timers(),
            new MetricRegistry()));
  }

  /** Uploads an SST to a replica that lacks it. */
  private CompletionStage<Void> replicate(long storeId, SSTMeta meta, Path file) {
    return CompletableFuture.runAsync(
        () -> {
          byte[] content;
          try {
            content = Files.readAllBytes(file);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          if (cluster.rpc.call(id(), storeId, UPLOAD_NANOS, peer -> peer.receive(meta, content))) {
            cluster.world.probes.hit("SST sent to a replica");
          }
        },
        fibers());
  }

  /** Stores an uploaded SST. Returns false if the store already has the file. */
  private boolean receive(SSTMeta meta, byte[] content) {
    CRC32 crc = new CRC32();
    crc.update(content);
    try (Upload upload =
        importer().upload(meta.toBuilder().setCrc32((int) crc.getValue()).build())) {
      upload.write(ByteString.copyFrom(content));
      upload.finish();
      return true;
    } catch (ImportException e) {
      if (String.valueOf(e.getMessage()).contains("FileExists")) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Checks that accounted memory is within its quotas and, unless stores were lost, that no
   * transaction committed below a resolved ts.
   */
  void checkInvariants() {
    if (!cluster.hasLostStores && lateCommits.recent().isPresent()) {
      throw new ClusterViolation("store " + id() + " saw " + lateCommits.recent().get());
    }
    checkQuota("CDC", feeds.memoryBytes(), feeds.memoryLimitBytes());
    checkQuota("log backup", log.usedBytes(), log.quotaBytes());
    if (log.usedBytes() >= settings.log().maxBytes()) {
      cluster.world.probes.hit("log memory full");
    }
    checkQuota("backup and import", memory.usedBytes(), memory.limitBytes());
  }

  private void checkQuota(String component, long bytes, long quota) {
    if (bytes < 0 || bytes > quota) {
      throw new ClusterViolation(
          Texts.format(
              "%s on store %d holds %d bytes of a quota of %d", component, id(), bytes, quota));
    }
  }

  long accountedBytes() {
    return feeds.memoryBytes() + log.usedBytes() + memory.usedBytes();
  }

  long id() {
    return store().storeId();
  }

  Store store() {
    return parts().store();
  }

  TxnKv txn() {
    return parts().storage().txn();
  }

  RawKv raw() {
    return parts().storage().raw();
  }

  Coprocessor coprocessor() {
    return Objects.requireNonNull(coprocessor);
  }

  RangeDeletions deletions() {
    return Objects.requireNonNull(deletions);
  }

  Fibers fibers() {
    return parts().fibers();
  }

  Timers timers() {
    return parts().timers();
  }

  Importer importer() {
    return Objects.requireNonNull(importer);
  }

  BackupEndpoint backups() {
    return Objects.requireNonNull(backups);
  }

  private SimTxnLayer.Dependencies parts() {
    return Objects.requireNonNull(parts);
  }

  private final class Subscribers implements ResolvedTsSubscribers {
    @Override
    public boolean isEmpty() {
      return feeds.isEmpty() && log.isEmpty();
    }

    @Override
    public boolean isSubscribed(long regionId) {
      return feeds.hasSubscriptions(regionId) || log.isObserving(regionId);
    }

    @Override
    public Duration interval() {
      return RESOLVE_INTERVAL;
    }

    @Override
    public void onResolved(Region region, long timestamp) {
      feeds.onResolved(region, timestamp);
      log.onResolved(region, timestamp);
    }
  }
}
