package io.rutile.backup.coordinator;

import io.rutile.backup.coordinator.BackupException.Kind;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.RutileException;
import io.rutile.proto.importsstpb.SwitchMode;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores backups, and optionally a log, into a cluster that has no data in their key range.
 *
 * <ol>
 *   <li>Check that the inputs match each other, that the target is usable, and that every file is
 *       present. A failure here leaves the cluster's data untouched.
 *   <li>Create the keyspaces, ingest the backups' files, then apply the log. Meanwhile the stores
 *       are in import mode, and during the ingests PD does not schedule the range; both settings
 *       expire if the coordinator dies.
 *   <li>Compare the checksum of each backup, and of the log, with the cluster's.
 * </ol>
 *
 * <p>If a restore is interrupted, running it again resumes it, unless the backup's storage is
 * read-only.
 */
public final class RestoreCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreCoordinator.class);

  private final ClusterClient cluster;
  private final CoordinatorContext context;
  private final RestoreTarget target;
  private final RangeInspector inspector;
  private final String leaseId;

  /**
   * @param restoreTs the point in time that was restored; 0 for raw data
   * @param keys the number of live keys in the restored range
   * @param logKeys the number of keys that the log changed or deleted
   * @param expiredKeys the number of raw keys in the backup that are missing from a cluster with
   *     TTL
   * @param warnings one for each restored keyspace whose name the backup lacks, and for each backup
   *     that may lack rows or hold part of an import
   */
  public record Result(
      long restoreTs, long keys, long logKeys, long expiredKeys, List<String> warnings) {}

  /** A backup and those of its file groups that the cluster lacks. */
  private record Step(Backup backup, List<FileGroup> groups) {}

  public RestoreCoordinator(ClusterClient cluster, CoordinatorContext context) {
    this.cluster = cluster;
    this.context = context;
    this.target = new RestoreTarget(cluster, context);
    this.inspector = new RangeInspector(cluster, context);
    this.leaseId = "rutile-restore-" + Long.toUnsignedString(cluster.clusterId());
  }

  public Result run(RestoreSpec spec) {
    RestorePlan plan = RestorePlan.of(spec, context.storages());
    plan.backups().forEach(target::requireApiVersion);
    target.awaitTso(plan.restoreTs());
    if (!plan.hasHistory()) {
      return run(spec, plan, () -> {}); // GC keeps a key's only version at any safe point.
    }
    // GC could drop a delete before an older put of the same key is restored, which would revive
    // the key. It could also remove a value as an orphan before its commit record is restored.
    // Holding the safe point below the restored history prevents both.
    BackupGcHold gcHold =
        new BackupGcHold(
            cluster,
            leaseId + "-" + plan.first().backupTs(),
            plan.first().span(),
            plan.historyStartTs(),
            "incremental backups and logs need a target cluster whose GC has not run past the full backup;"
                + " use a new cluster, and start TiDB or set gc.retention only after the restore");
    try (Lease _ = gcHold.acquire(context)) {
      return run(spec, plan, gcHold::renew);
    }
  }

  private Result run(RestoreSpec spec, RestorePlan plan, Runnable checkGc) {
    KeyspaceRestore keyspaces = new KeyspaceRestore(cluster, inspector, plan);
    List<KeyspaceMeta> missing = keyspaces.findMissing();
    List<Step> steps = checkTarget(plan);
    BackupVerifier verifier = new BackupVerifier(context);
    plan.backups().forEach(backup -> verifier.verify(backup, spec.readFiles()));
    Checksum logChecksum = plan.log().map(log -> log.checksum(context)).orElse(Checksum.EMPTY);
    List<RestoreMarker> markers = plan.fullBackups().stream().map(this::marker).toList();
    markers.forEach(marker -> marker.set(plan.restoreTs()));
    keyspaces.create(missing);
    write(spec, plan, steps);
    List<String> warnings = new ArrayList<>(keyspaces.reserveUnrecorded());
    plan.backups().forEach(backup -> warnings.addAll(backup.warnings()));
    Result result = verify(plan, logChecksum, warnings);
    checkGc.run();
    markers.forEach(RestoreMarker::clear);
    return result;
  }

  private RestoreMarker marker(Backup backup) {
    return new RestoreMarker(context.storages(), backup, cluster.clusterId());
  }

  private List<Step> checkTarget(RestorePlan plan) {
    List<Step> steps = new ArrayList<>();
    boolean resuming = false;
    for (Backup backup : plan.backups()) {
      if (!backup.isIncremental()) {
        OptionalLong interrupted = marker(backup).read();
        resuming = interrupted.isPresent();
        if (!resuming) {
          target.requireNothingAfter(backup, 0);
        } else if (!backup.isRaw()) {
          target.requireNothingAfter(backup, Math.min(interrupted.getAsLong(), plan.restoreTs()));
        }
      }
      List<FileGroup> groups = resuming ? target.missingGroups(backup) : backup.groups();
      steps.add(
          new Step(backup, groups.stream().filter(group -> !group.files().isEmpty()).toList()));
    }
    return steps;
  }

  private void write(RestoreSpec spec, RestorePlan plan, List<Step> steps) {
    KeyFormat keys = new KeyFormat(plan.first().isRaw(), plan.first().meta().getApiVersion());
    for (Step step : steps) {
      if (!step.backup().isIncremental()) {
        new RegionSplitter(cluster, context, keys).splitAndScatter(step.groups());
      }
    }
    try (Lease _ = enterImportMode()) {
      for (Step step : steps) {
        SstRestore files = new SstRestore(cluster, context, step.backup(), spec.cipher());
        try (Lease _ = pauseScheduling(keys, step.backup().span())) {
          context.forEach("restore", step.groups(), spec.concurrency(), files::restore);
        }
      }
      plan.log().ifPresent(log -> new LogRestore(cluster, context, log).run(spec.concurrency()));
    }
  }

  private Lease enterImportMode() {
    return Lease.acquire(
        "import mode",
        context,
        () -> switchMode(SwitchMode.Import),
        () -> switchMode(SwitchMode.Normal));
  }

  /**
   * Switches the mode of every store. A store that is down is skipped, because correctness depends
   * on the GC hold and not on import mode.
   */
  private void switchMode(SwitchMode mode) {
    for (long storeId : cluster.storeIds()) {
      try {
        cluster.switchMode(storeId, mode);
      } catch (RutileException e) {
        LOG.warn("failed to switch to {} mode: {}", mode, StoreErrors.transientMessage(e));
      }
    }
  }

  private Lease pauseScheduling(KeyFormat keys, KeyRange span) {
    return Lease.acquire(
        "the pause of scheduling",
        context,
        () ->
            cluster.pauseScheduling(
                leaseId, keys.encode(span.start()), keys.encode(span.end()), Lease.TTL),
        () -> cluster.resumeScheduling(leaseId));
  }

  private Result verify(RestorePlan plan, Checksum logChecksum, List<String> warnings) {
    long expired = plan.backups().stream().mapToLong(this::verify).sum();
    Backup last = plan.backups().getLast();
    if (plan.log().orElse(null) instanceof LogPlan log) {
      Checksum found = inspector.checksum(last, log.backupTs(), log.restoreTs());
      if (!found.equals(logChecksum)) {
        throw mismatch(log.source(), "expected " + logChecksum + ", found " + found);
      }
    }
    long keys =
        plan.hasHistory()
            ? inspector.checksum(last, 0, plan.restoreTs()).keys()
            : plan.backups().stream()
                .mapToLong(backup -> Checksum.of(backup.meta().getFilesList()).keys())
                .sum();
    return new Result(
        last.isRaw() ? 0 : plan.restoreTs(), keys - expired, logChecksum.keys(), expired, warnings);
  }

  /**
   * Compares a backup's checksums with the cluster's, and returns the number of keys that a
   * compaction has dropped because their TTL expired.
   */
  private long verify(Backup backup) {
    boolean mayExpire = backup.isRaw() && backup.meta().getApiVersion() != APIVersion.V1;
    long expired = 0;
    for (RangeInspector.Difference difference : inspector.differences(backup)) {
      if (!mayExpire || !difference.lacksKeys()) {
        throw mismatch(backup, difference.toString());
      }
      expired += difference.group().checksum().keys() - difference.found().keys();
    }
    return expired;
  }

  private static BackupException mismatch(Object source, String detail) {
    return new BackupException(
        Kind.CHECKSUM_MISMATCH,
        "checksum mismatch after restoring "
            + source
            + ": "
            + detail
            + "; do not use the restored data");
  }
}
