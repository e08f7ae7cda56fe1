package io.rutile.backup.coordinator;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.gap.LogGap;
import java.util.List;

/**
 * Checks that a backup's keys have changed only through commits since it was taken, so that an
 * incremental backup can build on it. Other changes, such as SST ingests and range deletions, are
 * recorded as {@link LogGap}s. Immutable.
 */
record BaseCheck(ClusterClient cluster, CoordinatorContext context, Backup base) {
  /**
   * Checks that no ingest or erasure has changed the base's data.
   *
   * <p>An ingest may add versions that are older than the base, which neither the base nor the
   * incremental backup would contain. Only a full base has the checksums to rule that out. Keys
   * that GC has removed are harmless in themselves, but could mask ingested keys.
   *
   * <p>GC is held at the base's timestamp, so it cannot remove any key of a full base. If such a
   * key is missing, it was erased without a gap record, either by an older store or before PD lost
   * its data.
   */
  void beforeExport(long backupTs) {
    long now = cluster.timestamp();
    List<LogGap> ingests = requireOnlyIngests();
    for (LogGap ingest : ingests) {
      if (ingest.endTs() > now && ingest.beginTs() <= backupTs) {
        throw StoreErrors.failed("backup", "an SST ingest or a restore is in flight");
      }
      if (base.isIncremental()) {
        throw Backup.incompatible(
            "an incremental backup on top of "
                + base
                + " could miss the data of "
                + ingest.describe()
                + "; name the full backup in --since, or take a new one");
      }
    }
    List<RangeInspector.Difference> differences =
        new RangeInspector(cluster, context).differences(base);
    List<LogGap> gaps =
        cluster.gapsSince(
            base.backupTs()); // Reload the gaps: a table may just have been destroyed.
    for (RangeInspector.Difference difference : differences) {
      if (!difference.lacksKeys()
          || ingests.stream()
              .anyMatch(ingest -> Backup.overlaps(ingest, difference.group().span()))) {
        throw Backup.incompatible(
            "data older than "
                + base
                + " has been ingested since (ADD INDEX, IMPORT INTO or a restore),"
                + " which an incremental backup would miss; take a full backup: "
                + difference);
      }
      if (!base.isIncremental() && !mayHoldDroppedTable(difference.group().span(), gaps)) {
        throw Backup.incompatible(
            "keys of "
                + base
                + " have been erased since (a range deletion or an unsafe recovery),"
                + " which an incremental backup would miss; take a full backup: "
                + difference);
      }
    }
  }

  /**
   * Returns whether the span may have held a dropped table. Any table key counts, because stores of
   * older releases destroy dropped tables without recording a gap.
   */
  private static boolean mayHoldDroppedTable(KeyRange span, List<LogGap> gaps) {
    return LogGap.isTableKey(span.start())
        || gaps.stream()
            .anyMatch(gap -> gap.kind() == LogGap.Kind.DROPPED_TABLE && Backup.overlaps(gap, span));
  }

  /**
   * Checks the gaps again, because a deletion during the export may have erased versions that the
   * export had not read yet.
   */
  void afterExport() {
    requireOnlyIngests();
  }

  /** Throws if there is a gap that an incremental backup cannot represent; returns the others. */
  private List<LogGap> requireOnlyIngests() {
    List<LogGap> gaps =
        cluster.gapsSince(base.backupTs()).stream()
            .filter(
                gap -> gap.kind() != LogGap.Kind.DROPPED_TABLE && Backup.overlaps(gap, base.span()))
            .toList();
    for (LogGap gap : gaps) {
      if (gap.kind().erasesHistory() || gap.kind() == LogGap.Kind.LATE_COMMIT) {
        throw Backup.incompatible(
            "an incremental backup on top of "
                + base
                + " would miss "
                + gap.describe()
                + "; take a full backup");
      }
    }
    return gaps;
  }
}
