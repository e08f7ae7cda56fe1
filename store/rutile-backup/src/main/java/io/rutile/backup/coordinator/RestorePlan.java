package io.rutile.backup.coordinator;

import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.StorageBackend;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The inputs of a restore, checked against each other. Building it does not touch the cluster.
 *
 * @param backups the backups in the order in which they are restored
 */
record RestorePlan(List<Backup> backups, Optional<LogPlan> log) {
  static RestorePlan of(RestoreSpec spec, StorageOpener storages) {
    List<Backup> backups = new ArrayList<>();
    for (StorageBackend backend : spec.backups()) {
      Backup next = Backup.read(storages, backend, spec.cipher());
      requireFollows(backups, next);
      backups.add(next);
    }
    return new RestorePlan(
        backups, spec.log().map(log -> LogPlan.of(log, backups.getLast(), storages)));
  }

  private static void requireFollows(List<Backup> earlier, Backup next) {
    if (!next.isRaw() && !next.meta().getIsTxnKv()) {
      throw Backup.incompatible(next + " is a backup of TiDB tables; restore it with BR");
    }
    if (earlier.isEmpty()) {
      if (next.isIncremental()) {
        throw Backup.incompatible(next + " is incremental; list its full backup before it");
      }
    } else if (next.isRaw() != earlier.getLast().isRaw()) {
      throw Backup.incompatible("raw and transactional backups cannot be restored together");
    } else if (next.isRaw()) {
      earlier.forEach(other -> requireDisjoint(other, next));
    } else {
      requireIncrementOf(earlier.getLast(), next);
    }
  }

  private static void requireDisjoint(Backup first, Backup second) {
    if (first.span().overlaps(second.span())) {
      throw Backup.incompatible("the key ranges of " + first + " and " + second + " overlap");
    }
  }

  private static void requireIncrementOf(Backup base, Backup next) {
    if (!next.isIncremental()) {
      throw Backup.incompatible(next + " is a full backup and must come first");
    }
    base.requireBaseOf(next.toString(), next.meta().getClusterId(), next.span());
    if (next.meta().getStartVersion() != base.backupTs()) {
      throw Backup.incompatible(
          Texts.format(
              "%s holds the changes since %s, but the preceding %s was taken at %s",
              next,
              Timestamps.format(next.meta().getStartVersion()),
              base,
              Timestamps.format(base.backupTs())));
    }
    if (next.backupTs() < base.backupTs()) {
      throw Backup.incompatible(next + " is older than the preceding " + base);
    }
  }

  Backup first() {
    return backups.getFirst();
  }

  /** Returns the backups that expect an empty key range. */
  List<Backup> fullBackups() {
    return backups.stream().filter(backup -> !backup.isIncremental()).toList();
  }

  /** Returns whether newer versions are written on top of the full backup. */
  boolean hasHistory() {
    return log.isPresent() || backups.getLast().isIncremental();
  }

  /** Returns the oldest timestamp of any data that is written on top of the full backup. */
  long historyStartTs() {
    long backupTs = first().backupTs();
    return log.map(plan -> Math.min(plan.files().valuesFromTs(), backupTs)).orElse(backupTs);
  }

  /** Returns the point in time to restore to; 0 for most raw backups. */
  long restoreTs() {
    return log.map(LogPlan::restoreTs)
        .orElseGet(() -> backups.stream().mapToLong(Backup::backupTs).max().orElseThrow());
  }
}
