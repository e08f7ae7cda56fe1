package io.rutile.verify.pairs;

import io.rutile.base.codec.TimeStamp;
import java.time.Duration;

/**
 * A log restore that was refused because a write bypassed the log. Decides from the {@link History}
 * whether a change explains the refusal, by the rules in {@code docs/reference/backup.md}.
 *
 * @param error the error message, which names the kind of change
 */
record LogRefusal(long backupTs, long restoreTs, String error) {
  /**
   * How long the cluster's record may outlast a change: the documented 30 seconds, plus a minute
   * for a store that cannot reach PD to report the end.
   */
  private static final Duration MAX_RECORD_DELAY = Duration.ofSeconds(90);

  /** Whether a version that bypassed the log justifies this refusal. */
  boolean isExplainedBy(Version unlogged, History history) {
    boolean isImport = !unlogged.change().erases();
    if (isImport != error.contains("SST ingest") || endedLongBeforeBackup(unlogged)) {
      return false;
    }
    // A later erasure counts from the log's checkpoint, which faults can hold back indefinitely.
    return !isImport || unlogged.fromTs() <= restoreTs || hasVersionToReplay(unlogged, history);
  }

  private boolean endedLongBeforeBackup(Version unlogged) {
    return TimeStamp.physicalMillis(backupTs) - TimeStamp.physicalMillis(unlogged.doneTs())
        > MAX_RECORD_DELAY.toMillis();
  }

  /**
   * Whether the restore would replay a version of an imported key. The log cannot tell such a
   * version from one that a later import added.
   */
  private boolean hasVersionToReplay(Version imported, History history) {
    return history
        .versions(imported.key())
        .subMap(backupTs, false, restoreTs, true)
        .values()
        .stream()
        .anyMatch(Version::isCommit);
  }
}
