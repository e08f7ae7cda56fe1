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
import io.rutile.server.resolvedts.Followers;
import io.rutile.server.resolvedts.LateCommitCheck;
import io.rutile.server.resolvedts.ResolvedTs;
import io.rutile.server.resolvedts.ResolvedTsSettings;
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
final class MovementStore implements SimUpper.Extension {
  private static final Duration RESOLVE_INTERVAL = Duration.ofSeconds(1);
  private static final long CHECK_LEADER_NANOS = 5 * SimWorld.SECOND;
  private static final long UPLOAD_NANOS = 10 * SimWorld.SECOND;
  private static final Coprocessor.Settings QUERIES =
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
  private SimUpper.@Nullable Parts parts;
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
    resolvedTs.hurry();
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
  public void onOpened(SimUpper.Parts with) {
    parts = with;
    startResolvedTs(with);
    LogCluster others = new SimLogCluster(cluster, id());
    GapRecorder gaps =
        new GapRecorder(cluster.pd, others, with.fibers(), with.fibers(), feeds::onGap);
    startFeeds(with, gaps);
    startLog(with, others);
    lateCommits.start(
        new LateCommitCheck.Parts(
            with.store().readProgress(),
            with.engine(),
            gaps::onLateCommit,
            with.fibers(),
            new MetricRegistry()));
    importer = newImporter(with, gaps);
    deletions = new RangeDeletions(with.storage().txn(), gaps);
    coprocessor = new Coprocessor(with.storage(), with.fibers(), Randoms.seeded(index), QUERIES);
    backups = newBackupEndpoint(with);
  }

  private Importer newImporter(SimUpper.Parts with, GapRecorder gaps) {
    return new Importer(
        new Importer.Parts(
            with.store(),
            with.engine(),
            files,
            this::replicate,
            gaps,
            new SimDisk(),
            api(),
            with.fibers(),
            cluster.bucket.opener(index),
            memory),
        ConfigRecords.defaults(ImportSettings.class));
  }

  private BackupEndpoint newBackupEndpoint(SimUpper.Parts with) {
    return new BackupEndpoint(
        new BackupEndpoint.Parts(
            with.store(),
            with.engine(),
            with.storage().concurrency(),
            with.storage().retention(),
            with.storage().resourceGroups().quota(),
            api(),
            directory.resolve("backup"),
            with.fibers(),
            with.fibers(),
            cluster.bucket.opener(index),
            memory),
        settings.backup());
  }

  @Override
  public boolean isRestoring() {
    return importer().admission().mode() == SwitchMode.Import;
  }

  private void startFeeds(SimUpper.Parts with, GapRecorder gaps) {
    feeds.start(
        new ChangeFeeds.Parts(
            with.store(),
            with.engine(),
            api(),
            with.storage()::resolveRaw,
            () -> CompletableFuture.completedFuture(cluster.garbage.inForce()),
            gaps::since,
            with.hooks()::collectedUpTo,
            with.pool(),
            with.pool(),
            with.fibers(),
            with.timers()),
        resolvedTs::onFollowed,
        resolvedTs::resolveNow);
  }

  private void startLog(SimUpper.Parts with, LogCluster others) {
    log.start(
        new LogBackup.Parts(
            id(),
            with.store(),
            api(),
            cluster.pd,
            others,
            cluster.bucket.opener(index),
            with.fibers(),
            with.fibers(),
            resolvedTs::onFollowed,
            resolvedTs::advanceNow));
    log.subscribe(cluster::announce); // Subscribing does not block, since there is no task yet.
  }

  private void startResolvedTs(SimUpper.Parts with) {
    resolvedTs.start(
        new ResolvedTs.Parts(
            with.store(),
            with.storage(),
            () -> CompletableFuture.completedFuture(with.placement().timestamp()),
            (to, request) ->
                cluster.rpc.send(
                    id(),
                    to,
                    with.timers(),
                    CHECK_LEADER_NANOS,
                    peer -> ClusterSteps.checkLeader(peer.store(), request)),
            least -> {},
            new Subscribers(),
            with.pool(),
            with.fibers(),
            with.timers(),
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
   * Checks that accounted memory is within its quotas, and that no transaction committed below a
   * resolved ts.
   */
  void checkMemory() {
    if (!cluster.hasLostStores && lateCommits.recent().isPresent()) {
      throw new ClusterViolation("store " + id() + " saw " + lateCommits.recent().get());
    }
    within("CDC", feeds.memoryBytes(), feeds.memoryLimitBytes());
    within("log backup", log.heldBytes(), log.quotaBytes());
    if (log.heldBytes() >= settings.log().bytesMax()) {
      cluster.world.probes.hit("log memory full");
    }
    within("backup and import", memory.usedBytes(), memory.limitBytes());
  }

  private void within(String what, long bytes, long quota) {
    if (bytes < 0 || bytes > quota) {
      throw new ClusterViolation(
          Texts.format("%s on store %d holds %d bytes of a quota of %d", what, id(), bytes, quota));
    }
  }

  long accountedBytes() {
    return feeds.memoryBytes() + log.heldBytes() + memory.usedBytes();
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

  private SimUpper.Parts parts() {
    return Objects.requireNonNull(parts);
  }

  private final class Subscribers implements Followers {
    @Override
    public boolean isEmpty() {
      return feeds.isEmpty() && log.isEmpty();
    }

    @Override
    public boolean follows(long regionId) {
      return feeds.follows(regionId) || log.follows(regionId);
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
