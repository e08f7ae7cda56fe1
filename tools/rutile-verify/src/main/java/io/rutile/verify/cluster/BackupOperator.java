package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;
import static io.rutile.verify.cluster.SimClusterClient.withRetries;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.coordinator.BackupCoordinator;
import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.BackupSpec;
import io.rutile.backup.log.LogAdmin;
import io.rutile.backup.log.LogTask;
import io.rutile.backup.log.LogTruncation;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.encryptionpb.EncryptionMethod;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.Observation;
import io.rutile.verify.pairs.ResultChecker;
import io.rutile.verify.pairs.View;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * Runs the source cluster's backups with the production tools. It starts a log backup, and takes
 * full and incremental backups. In some runs it also truncates the log, stops the log backup, or
 * lets the service safe points expire.
 */
final class BackupOperator {
  static final String LOG_FOLDER = "log";

  /** What the command line sends by default. TiKV rejects a cipher without a type. */
  static final CipherInfo PLAINTEXT =
      CipherInfo.newBuilder().setCipherType(EncryptionMethod.PLAINTEXT).build();

  private static final long MAX_INTERVAL_NANOS = 20 * World.SECOND;
  private static final long BACKUP_TIMEOUT_NANOS = 30 * World.SECOND;
  private static final long MAX_LOG_OPERATION_DELAY_NANOS = 60 * World.SECOND;
  private static final long CATCH_UP_NANOS = 120 * World.SECOND;
  private static final long RETRY_NANOS = 2 * World.SECOND;

  /**
   * A completed backup.
   *
   * @param observation the backup's snapshot timestamp and timing
   */
  record CompletedBackup(StorageBackend location, Observation observation) {}

  /** A full backup and the incremental backups on top of it. */
  record Chain(List<CompletedBackup> backups) {
    long backupTs() {
      return backups.getLast().observation().readTs();
    }
  }

  private final TableCluster source;
  private final World world;
  private final ResultChecker checker;
  private final SplittableRandom random;
  private final StorageBackend log;
  private final LongSupplier storedCheckpoint;
  private final List<Chain> chains = new ArrayList<>();
  private final Map<Table, CompletedBackup> rawBackups = new HashMap<>();

  /** Whether GC is held back until the next incremental backup. */
  private final boolean shouldHoldGcForBase;

  private long heldTs;
  private int nextLocationId;
  private long startTs;
  private long truncatedTs;
  private boolean stopped;
  private boolean serviceSafePointsExpired;
  private long checkpointAtExpiry;
  private boolean failedAfterGc;

  /**
   * @param storedCheckpoint the largest checkpoint in the log's storage, or 0
   */
  BackupOperator(
      TableCluster source,
      ResultChecker checker,
      LongSupplier storedCheckpoint,
      SplittableRandom random) {
    this.source = source;
    this.world = source.world();
    this.checker = checker;
    this.shouldHoldGcForBase = random.nextInt(4) > 0 || !source.coverage.expectsRejections();
    this.stopped = !source.coverage.hasStreams();
    this.random = random;
    this.log = source.location(LOG_FOLDER);
    this.storedCheckpoint = storedCheckpoint;
  }

  /** Starts the log backup and takes the first full backup. The cluster must be healthy. */
  void begin() {
    if (!stopped) {
      long clusterId = source.runTool(0, (client, _) -> client.clusterId());
      startTs = source.runLogAdmin(admin -> admin.start(clusterId, log, PLAINTEXT));
    }
    backUp(false);
    require(
        !chains.isEmpty() || !source.layout.hasTransactions(),
        "a healthy cluster cannot be backed up");
  }

  void start(Phase phase) {
    world.start(
        "backups",
        self -> {
          while (phase.sleep(random.nextLong(MAX_INTERVAL_NANOS))) {
            backUp(random.nextInt(3) > 0);
            backUpRawKeys();
          }
        });
    if (!source.layout.hasTransactions() || stopped) {
      return;
    }
    Runnable logOperation =
        switch (random.nextInt(8)) {
          case 0, 1 -> this::truncate;
          case 2, 3 ->
              source.coverage.expectsRejections() ? this::expireServiceSafePoints : this::truncate;
          case 4 -> this::stop;
          default -> () -> {};
        };
    world.start(
        "log-chore",
        self -> {
          phase.sleep(
              random.nextLong(Math.min(phase.remainingNanos(), MAX_LOG_OPERATION_DELAY_NANOS)));
          logOperation.run();
        });
  }

  /**
   * Runs the backup, unless an earlier attempt completed it even though its last write reported a
   * failure.
   */
  private long runOrFind(BackupSpec spec, long seed) {
    String folder = spec.storage().getLocal().getPath();
    byte[] meta = source.readExternalFile(folder + "/backupmeta");
    if (meta == null) {
      return source.runTool(
          seed, (client, context) -> new BackupCoordinator(client, context).run(spec).backupTs());
    }
    try {
      return BackupMeta.parseFrom(meta).getEndVersion();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("corrupt backupmeta in " + folder, e);
    }
  }

  /**
   * Backs up all transactional keys, unless the backup is rejected or faults outlast the retries.
   */
  void backUp(boolean incremental) {
    if (!source.layout.hasTransactions() || (incremental && !source.coverage.hasStreams())) {
      return;
    }
    List<CompletedBackup> backups =
        new ArrayList<>(incremental ? chains.getLast().backups() : List.of());
    Optional<CompletedBackup> base =
        incremental ? Optional.of(backups.getLast()) : Optional.empty();
    View view = incremental ? View.INCREMENTAL_BACKUP : View.FULL_BACKUP;
    long baseTs =
        base.map(completed -> completed.observation().readTs()).orElseGet(world::timestamp);
    try {
      runBackup(spec(KeyRange.ALL, false, OptionalLong.empty(), base))
          .ifPresent(completed -> {
            backups.add(completed);
            add(new Chain(backups));
          });
    } catch (BackupException e) {
      if (e.kind() == BackupException.Kind.GC_SAFE_POINT_EXCEEDED) {
        // There is no GC life time here, so the safe point can pass a base backup, or a backup that
        // is waiting to be resumed.
        require(source.announcedSafePoint() > baseTs, "backup refused before GC: " + e);
        checker.reportRefusal(Change.GC_PAST_READER, view);
      } else {
        require(
            incremental && e.kind() == BackupException.Kind.INCOMPATIBLE, "backup refused: " + e);
        long now = world.timestamp();
        checker.reportBulkChangeRefusal(view, source.layout.keys(), baseTs, now, now, e.toString());
      }
    }
  }

  private void add(Chain chain) {
    chains.add(chain);
    if (shouldHoldGcForBase && !serviceSafePointsExpired) {
      source.gc.releaseHold(heldTs);
      heldTs = chain.backupTs();
      source.gc.acquireHold(heldTs);
    }
  }

  void backUpRawKeys() {
    for (Table table : source.layout.rawTables()) {
      runBackup(spec(table.range(), true, OptionalLong.empty(), Optional.empty()))
          .ifPresent(completed -> rawBackups.put(table, completed));
    }
  }

  /**
   * Backs up one table. Returns empty if faults outlast the retries. The caller must have exclusive
   * use of the table.
   */
  Optional<CompletedBackup> backUp(Table table) {
    long backupTs = world.timestamp();
    source.gc.acquireHold(backupTs);
    Optional<CompletedBackup> completed =
        runBackup(spec(table.range(), false, OptionalLong.of(backupTs), Optional.empty()));
    source.gc.releaseHold(backupTs);
    return completed;
  }

  /** Requests backups that must be rejected. The cluster must be healthy. */
  void checkRejections() {
    rawBackups.forEach((table, base) -> {
      requireRejection(
          "raw data has no history",
          () -> spec(table.range(), true, OptionalLong.empty(), Optional.of(base)));
      checker.reportRawKeysRefusal(View.INCREMENTAL_BACKUP, table.keys());
    });
    if (source.layout.hasTransactions() && source.gc.safePoint() > startTs) {
      requireRejection(
          "GC safe point",
          () ->
              runBackup(spec(KeyRange.ALL, false, OptionalLong.of(startTs - 1), Optional.empty())));
      checker.reportRefusal(Change.GC_PAST_READER, View.FULL_BACKUP);
    }
  }

  private static void requireRejection(String reason, Runnable backup) {
    try {
      backup.run();
    } catch (BackupException e) {
      require(String.valueOf(e.getMessage()).contains(reason), "backup refused: " + e);
      return;
    }
    throw new ClusterViolation("a backup was not refused with: " + reason);
  }

  private BackupSpec spec(
      KeyRange span, boolean raw, OptionalLong backupTs, Optional<CompletedBackup> base) {
    var files = new BackupSpec.FileOptions(CompressionType.ZSTD, PLAINTEXT, 0);
    StorageBackend location = source.location("backup-" + nextLocationId++);
    return new BackupSpec(
        location, span, raw, backupTs, base.map(CompletedBackup::location), files);
  }

  /** Takes a backup. Returns empty if faults outlast the retries. */
  private Optional<CompletedBackup> runBackup(BackupSpec spec) {
    long seed = random.nextLong();
    long deadline = world.now() + BACKUP_TIMEOUT_NANOS;
    long fromTs = world.timestamp();
    long fromMillis = world.wallMillis();
    Optional<Long> backupTs =
        withRetries(
            () -> world.now() < deadline ? Optional.of(runOrFind(spec, seed)) : Optional.empty());
    View view = spec.base().isPresent() ? View.INCREMENTAL_BACKUP : View.FULL_BACKUP;
    long doneTs = world.timestamp();
    return backupTs.map(ts ->
        new CompletedBackup(
            spec.storage(),
            new Observation(
                view, spec.raw() ? fromTs : ts, doneTs, fromMillis, world.wallMillis())));
  }

  /** Drops the part of the log that only the older backups need. */
  private void truncate() {
    long untilTs = Math.min(chains.getLast().backupTs(), checkpoint());
    if (untilTs > startTs) {
      truncatedTs =
          withRetries(() ->
                  source.runTool(
                      0, (_, context) -> LogTruncation.run(context.storages().open(log), untilTs)))
              .truncatedTs();
      world.probes.hit("log truncated");
    }
  }

  private void stop() {
    stopped = true;
    withRetries(() ->
        source.runLogAdmin(admin -> {
          admin.stop();
          return true;
        }));
    world.probes.hit("log backup stopped");
  }

  /**
   * Simulates the end of a storage outage that has outlasted the TTL of the service safe points.
   */
  private void expireServiceSafePoints() {
    serviceSafePointsExpired = true;
    checkpointAtExpiry = Math.max(startTs, checkpoint());
    source.gc.releaseHold(heldTs);
    source.expireServiceSafePoints();
  }

  /** Runs the cluster until the checkpoint has reached a timestamp, or the task has ended. */
  void awaitCheckpoint(long timestamp) {
    long deadline = world.now() + CATCH_UP_NANOS;
    source.run(
        "status",
        self -> {
          while (!stopped && checkpoint() < timestamp) {
            LogTask task = withRetries(() -> source.runLogAdmin(LogAdmin::status)).getFirst();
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
    // The checkpoint may have overtaken GC again since the failure, through flushes in flight.
    require(
        serviceSafePointsExpired && source.gc.safePoint() > checkpointAtExpiry,
        "log backup has stopped without a reason: " + task.currentErrors());
    world.probes.hit("log backup failed after GC");
    failedAfterGc = true;
    return true;
  }

  /** The start ts of the log backup task. */
  long startTs() {
    return startTs;
  }

  List<Chain> chains() {
    return chains;
  }

  /** The latest backup of a raw table. */
  Optional<CompletedBackup> rawBackup(Table table) {
    return Optional.ofNullable(rawBackups.get(table));
  }

  /** Whether the log ends early, because GC has passed its checkpoint. */
  boolean hasFailedAfterGc() {
    return failedAfterGc;
  }

  /** The log's published checkpoint, or 0 if there is none. */
  long checkpoint() {
    return storedCheckpoint.getAsLong();
  }

  /** Returns the log's truncation point. Earlier backups cannot be restored with the log. */
  long truncatedTs() {
    return truncatedTs;
  }
}
