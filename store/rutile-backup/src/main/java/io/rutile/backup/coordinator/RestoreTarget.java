package io.rutile.backup.coordinator;

import io.rutile.backup.coordinator.BackupException.Kind;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.File;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks that a cluster is a valid restore target, without changing it. Immutable. */
final class RestoreTarget {
  /** A restore waits if PD's clock lags the source cluster's by up to this, and fails if more. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofSeconds(30);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final ClusterClient cluster;
  private final CoordinatorContext context;
  private final RangeInspector inspector;

  RestoreTarget(ClusterClient cluster, CoordinatorContext context) {
    this.cluster = cluster;
    this.context = context;
    this.inspector = new RangeInspector(cluster, context);
  }

  void requireApiVersion(Backup backup) {
    APIVersion version = cluster.apiVersion();
    if (backup.meta().getApiVersion() != version) {
      throw Backup.incompatible(
          Texts.format(
              "%s has API version %s, but the cluster has %s; check storage.api-version and storage.enable-ttl",
              backup, backup.meta().getApiVersion(), version));
    }
  }

  /**
   * Waits until the TSO has passed {@code restoreTs}. Restored versions above the TSO would be
   * invisible at first, and would later hide newer writes.
   */
  void awaitTso(long restoreTs) {
    long deadline = context.clock().monotonicNanos() + 2 * MAX_CLOCK_SKEW.toNanos();
    for (long now = cluster.timestamp(); now <= restoreTs; now = cluster.timestamp()) {
      long lagMillis = TimeStamp.physicalMillis(restoreTs) - TimeStamp.physicalMillis(now);
      if (lagMillis > MAX_CLOCK_SKEW.toMillis()
          || context.clock().monotonicNanos() - deadline > 0) {
        throw new BackupException(
            Kind.TSO_BEHIND,
            "restore timestamp "
                + Timestamps.format(restoreTs)
                + " is ahead of PD's TSO; advance it with POST /pd/api/v1/admin/reset-ts");
      }
      context.sleep(POLL_INTERVAL);
    }
  }

  /**
   * Throws if the backup's key range holds a lock, a raw entry, or a version committed after {@code
   * afterTs}. Deletes count, because they would hide the backup's older versions.
   */
  void requireNothingAfter(Backup backup, long afterTs) {
    Optional<File> found = inspector.firstEntry(backup, backup.span(), afterTs);
    if (found.isPresent()) {
      String entryKind =
          backup.isRaw()
              ? "a raw entry"
              : found.get().getCf().equals("lock") ? "a lock" : "a version (a delete counts too)";
      throw notEmpty(
          backup,
          (afterTs == 0 ? entryKind : entryKind + " that is newer than the interrupted restore")
              + " at key "
              + Bytes.hex(found.get().getStartKey().toByteArray()));
    }
  }

  private static BackupException notEmpty(Backup backup, String detail) {
    return new BackupException(
        Kind.TARGET_NOT_EMPTY,
        "the cluster has data in the range of the "
            + backup
            + ": "
            + detail
            + "; restore into an empty cluster");
  }

  /** Returns the file groups that an interrupted restore has not completed. */
  List<FileGroup> missingGroups(Backup backup) {
    List<FileGroup> missing = new ArrayList<>();
    for (RangeInspector.Difference difference : inspector.differences(backup)) {
      if (!backup.isIncremental() && !difference.lacksKeys()) {
        throw notEmpty(backup, "the interrupted restore did not write it (" + difference + ")");
      }
      missing.add(difference.group());
    }
    return missing;
  }
}
