package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;
import static io.rutile.verify.cluster.SimClusterClient.persistently;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.coordinator.BackupCoordinator;
import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.BackupSpec;
import io.rutile.backup.log.LogAdmin;
import io.rutile.backup.log.LogTask;
import io.rutile.backup.log.LogTruncation;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.StorageBackend;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * Runs the source cluster's backups with the production tools: starts a log backup, takes full and
 * incremental backups, and in some lives truncates the log, stops it, or lets its hold on GC
 * expire.
 */
final class BackupOperator {
  static final StorageBackend LOG = SimBucket.backend("log");

  private static final long INTERVAL_NANOS_MAX = 40 * SimWorld.SECOND;
  private static final long OUTAGE_NANOS = 30 * SimWorld.SECOND;
  private static final long CATCH_UP_NANOS = 120 * SimWorld.SECOND;
  private static final long RETRY_NANOS = 2 * SimWorld.SECOND;

  /**
   * A full backup and the incremental ones on top of it.
   *
   * @param backupTs of the last one
   */
  record Chain(List<StorageBackend> backups, long backupTs) {}

  private final MovementCluster source;
  private final SimWorld world;
  private final TableImport imports;
  private final SplittableRandom random;
  private final LogAudit audit;
  private final LogAdmin admin;
  private final List<Chain> chains = new ArrayList<>();
  private int locations;
  private long startTs;
  private long truncatedTs;
  private boolean stopped;
  private boolean holdsExpired;

  BackupOperator(MovementCluster source, TableImport imports, SplittableRandom random) {
    this.source = source;
    this.world = source.world;
    this.imports = imports;
    this.random = random;
    this.audit = new LogAudit(source.bucket, LOG.getLocal().getPath());
    this.admin =
        new LogAdmin(
            source.pd,
            new SimLogCluster(source, SimRpc.CLIENT),
            source.bucket.opener(SimBucket.CLIENT));
    source.bucket.onStored(audit::onStored);
    source.pd.onPut(audit::onPublished);
    source.onFlush(audit::onFlush);
  }

  /** Starts the log backup and takes the first full backup. The cluster must be healthy. */
  void begin() {
    startTs =
        admin.start(new SimClusterClient(source).clusterId(), LOG, CipherInfo.getDefaultInstance());
    backUp(false);
    require(!chains.isEmpty(), "a healthy cluster cannot be backed up");
  }

  void start(long untilNanos) {
    world.start(
        "backups",
        self -> {
          while (self.sleepBefore(random.nextLong(INTERVAL_NANOS_MAX), untilNanos)) {
            backUp(random.nextBoolean());
          }
        });
    Runnable chore =
        switch (random.nextInt(8)) {
          case 0, 1 -> this::truncate;
          case 2, 3 -> this::expireHolds;
          case 4 -> this::stop;
          default -> () -> {};
        };
    world.start(
        "log-chore",
        self -> {
          self.sleep(random.nextLong(untilNanos - world.now()));
          chore.run();
        });
  }

  /** A run that failed on its last write may have completed the backup all the same. */
  private long runOrFind(BackupCoordinator coordinator, BackupSpec spec, String folder) {
    byte[] meta = source.bucket.peek(folder + "/backupmeta");
    if (meta == null) {
      return coordinator.run(spec).backupTs();
    }
    try {
      return BackupMeta.parseFrom(meta).getEndVersion();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("corrupt backupmeta in " + folder, e);
    }
  }

  private void backUp(boolean incremental) {
    List<StorageBackend> backups =
        new ArrayList<>(incremental ? chains.getLast().backups() : List.of());
    String folder = "backup-" + locations++;
    StorageBackend location = SimBucket.backend(folder);
    Optional<StorageBackend> base = incremental ? Optional.of(backups.getLast()) : Optional.empty();
    var files =
        new BackupSpec.FileOptions(CompressionType.ZSTD, CipherInfo.getDefaultInstance(), 0);
    var spec = new BackupSpec(location, KeyRange.ALL, false, OptionalLong.empty(), base, files);
    backups.add(location);
    SimClusterClient client = new SimClusterClient(source);
    BackupCoordinator coordinator =
        new BackupCoordinator(client, client.context(random.nextLong()));
    try {
      long backupTs = persistently(() -> runOrFind(coordinator, spec, folder));
      if (!imports.ranBetween(backupTs, backupTs)) {
        chains.add(new Chain(backups, backupTs));
        world.probes.hit(incremental ? "incremental backup" : "full backup");
      }
    } catch (BackupException e) {
      // GC has no life time here, so it overtakes a base backup, or one that waits to be resumed.
      require(e.kind() == BackupException.Kind.GC_SAFE_POINT_EXCEEDED, "backup refused: " + e);
      world.probes.hit("backup refused after GC");
    }
  }

  /** Drops the part of the log that only the older backups need. */
  private void truncate() {
    long untilTs = Math.min(chains.getLast().backupTs(), audit.storedCheckpoint());
    if (untilTs > startTs) {
      ObjectStorage storage = source.bucket.opener(SimBucket.CLIENT).open(LOG);
      truncatedTs = persistently(() -> LogTruncation.run(storage, untilTs)).truncatedTs();
      world.probes.hit("log truncated");
    }
  }

  private void stop() {
    stopped = true;
    persistently(() -> {
      admin.stop();
      return true;
    });
    world.probes.hit("log backup stopped");
  }

  /** The end of a storage outage that has outlasted the TTL of the service safe points. */
  private void expireHolds() {
    holdsExpired = true;
    source.safePoints.expireHolds();
    source.bucket.failFor(OUTAGE_NANOS);
  }

  /** Runs the cluster until the checkpoint has reached a timestamp, or the task has ended. */
  void awaitCheckpoint(long timestamp) {
    long deadline = world.now() + CATCH_UP_NANOS;
    source.run(
        "status",
        self -> {
          while (!stopped && audit.storedCheckpoint() < timestamp) {
            LogTask task = persistently(admin::status).getFirst();
            if (hasFailed(task)) {
              return;
            }
            require(
                world.now() < deadline,
                "the checkpoint does not catch up: " + task.currentErrors());
            self.sleep(RETRY_NANOS);
          }
        });
  }

  private boolean hasFailed(LogTask task) {
    if (task.state() == LogTask.State.RUNNING) {
      return false;
    }
    require(!task.currentErrors().isEmpty(), "log backup has stopped without an error");
    require(
        holdsExpired && source.garbage.safePoint() > task.resumeTs(),
        "log backup has stopped without a reason: " + task.currentErrors());
    world.probes.hit("log backup failed after GC");
    return true;
  }

  /** Judges all checkpoints; the history must be complete. */
  void verify(CommitHistory history) {
    audit.verify(history, startTs);
  }

  List<Chain> chains() {
    return chains;
  }

  /** Up to when the log claims to be complete; 0 for not at all. */
  long checkpoint() {
    return audit.storedCheckpoint();
  }

  /** The log does not serve backups from before this timestamp. */
  long truncatedTs() {
    return truncatedTs;
  }
}
