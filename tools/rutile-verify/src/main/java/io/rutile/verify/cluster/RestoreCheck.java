package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.BackupException.Kind;
import io.rutile.backup.coordinator.RestoreCoordinator;
import io.rutile.backup.coordinator.RestoreSpec;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.verify.cluster.BackupOperator.Chain;
import io.rutile.verify.cluster.BackupOperator.CompletedBackup;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import io.rutile.verify.pairs.Observation;
import io.rutile.verify.pairs.ResultChecker;
import io.rutile.verify.pairs.Version;
import io.rutile.verify.pairs.View;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Restores into a new cluster with the production coordinator, then reads that cluster at the
 * timestamp of each backup and at points within the log backup. If a restore is rejected, the
 * simulation must be able to confirm the reason, and the cluster must remain usable for the next
 * attempt.
 */
final class RestoreCheck {
  private static final int ATTEMPTS = 4;
  private static final int MAX_CONCURRENCY = 4;
  private static final int MAX_READ_POINTS = 8;
  private static final Pattern ADVICE = Pattern.compile("with --to (\\d+) or earlier");

  private final TableCluster target;
  private final BackupOperator backups;
  private final History history;
  private final ResultChecker checker;
  private final SplittableRandom random;
  private final TableReader reader;
  private final long sourceTs;

  /**
   * @param sourceTs the source's last timestamp
   */
  RestoreCheck(
      TableCluster target,
      BackupOperator backups,
      History history,
      ResultChecker checker,
      SplittableRandom random,
      long sourceTs) {
    this.target = target;
    this.backups = backups;
    this.history = history;
    this.checker = checker;
    this.random = random;
    this.reader = new TableReader(target, history, checker, random.split());
    this.sourceTs = sourceTs;
  }

  /** Runs on a fiber. The target's timestamps must be above the source's. */
  void run() {
    if (target.layout.hasTransactions()) {
      restoreRandomPoint();
    }
    target.layout.rawTables().forEach(this::restoreRawKeys);
    if (target.layout.api() == APIVersion.V2) {
      requireKeyspace();
    }
  }

  /** Restores backups into a cluster, retrying through faults. Returns the restore point. */
  static long restore(
      TableCluster cluster,
      List<CompletedBackup> backups,
      OptionalLong point,
      SplittableRandom random) {
    CipherInfo plain = BackupOperator.PLAINTEXT;
    var log = new RestoreSpec.Log(cluster.location(BackupOperator.LOG_FOLDER), plain, point);
    RestoreSpec spec =
        new RestoreSpec(
            backups.stream().map(CompletedBackup::location).toList(),
            plain,
            point.isPresent() ? Optional.of(log) : Optional.empty(),
            1 + random.nextInt(MAX_CONCURRENCY),
            random.nextBoolean());
    return SimClusterClient.withRetries(() ->
            cluster.runTool(
                random.nextLong(),
                (client, context) -> new RestoreCoordinator(client, context).run(spec)))
        .restoreTs();
  }

  /**
   * Restores to a random point. A cluster can be restored only once, so the attempts that may be
   * rejected come first.
   */
  private void restoreRandomPoint() {
    boolean crossDrops = random.nextInt(3) == 0; // A restore across a dropped table succeeds.
    for (Chain chain : backups.chains()) {
      long checkpoint = backups.checkpoint();
      if (hasBulkChange(chain.backupTs(), checkpoint, crossDrops)
          && restoreWithLog(chain, checkpoint)) {
        return;
      }
    }
    for (int i = 0; i < ATTEMPTS; i++) {
      Chain chain = randomChain();
      if (restoreWithLog(chain, restorePoint(chain))) {
        return;
      }
    }
    Chain chain = randomChain();
    restore(target, chain.backups(), OptionalLong.empty(), random);
    target.world().probes.hit("restore of backups alone");
    chain.backups().forEach(backup -> read(chain, backup.observation().readTs()));
  }

  /**
   * Picks a backup chain, preferring one that spans a dropped table, the latest one, or the longest
   * one.
   */
  private Chain randomChain() {
    List<Chain> chains = backups.chains();
    Optional<Chain> acrossDrop = chains.stream().filter(this::spansBulkChange).findFirst();
    if (acrossDrop.isPresent()) {
      return random.nextBoolean() ? acrossDrop.get() : chains.getLast();
    }
    return switch (random.nextInt(3)) {
      case 0 -> chains.getLast();
      case 1 ->
          Collections.max(
              chains.reversed(), Comparator.comparingInt(chain -> chain.backups().size()));
      default -> RandomChoices.oneOf(random, chains);
    };
  }

  /**
   * Whether a bulk change happened between the chain's first and last backups. This is rare,
   * because the only bulk change that an incremental backup can span is a dropped table.
   */
  private boolean spansBulkChange(Chain chain) {
    return hasBulkChange(chain.backups().getFirst().observation().readTs(), chain.backupTs(), true);
  }

  private boolean hasBulkChange(long afterTs, long upToTs, boolean withDrops) {
    return history
        .versions()
        .filter(version -> version.change().kind() == Change.Kind.BULK)
        .filter(version -> withDrops || version.change() != Change.DROP_TABLE)
        .anyMatch(version -> version.doneTs() > afterTs && version.fromTs() <= upToTs);
  }

  /**
   * Picks the checkpoint, a timestamp just beyond it, or a timestamp at or just before a commit,
   * which is often the last commit.
   */
  private long restorePoint(Chain chain) {
    long checkpoint = Math.max(chain.backupTs(), backups.checkpoint());
    List<Version> commits = history.commits(chain.backupTs(), checkpoint);
    return switch (commits.isEmpty() ? random.nextInt(2) : random.nextInt(5)) {
      case 0 -> checkpoint + 1;
      case 1 -> checkpoint;
      case 2 -> commits.getLast().fromTs();
      default -> RandomChoices.oneOf(random, commits).fromTs() - random.nextInt(2);
    };
  }

  /**
   * Restores to a point in the log and reads the result. If that is rejected, it may restore to the
   * advised point instead. Returns whether anything was restored.
   */
  private boolean restoreWithLog(Chain chain, long restoreTs) {
    if (restoreTs <= chain.backupTs() || !target.coverage.hasStreams()) {
      return false;
    }
    try {
      long restoredTs = restore(target, chain.backups(), OptionalLong.of(restoreTs), random);
      require(restoredTs == restoreTs, "asked to restore to " + restoreTs + ", got " + restoredTs);
    } catch (BackupException e) {
      checkRejection(e, chain, restoreTs);
      return random.nextInt(3) == 0 && followAdvice(e, chain);
    }
    require(restoreTs <= backups.checkpoint(), "restored beyond the checkpoint");
    target.world().probes.hit("restore with the log");
    chain.backups().forEach(backup -> read(chain, backup.observation().readTs()));
    List<Version> commits = history.commits(chain.backupTs(), restoreTs);
    if (!commits.isEmpty()) {
      RandomChoices.someOf(random, commits, MAX_READ_POINTS)
          .forEach(commit -> read(chain, commit.fromTs()));
    }
    read(chain, restoreTs);
    for (Table table : target.layout.rawTables()) {
      require(reader.rows(table, 0).isEmpty(), "LOG_RESTORE has written raw keys");
      checker.reportNoRawKeys(View.LOG_RESTORE, table.keys(), chain.backupTs(), restoreTs);
    }
    return true;
  }

  /** Restores to the point that the error message recommends, if any. That restore must succeed. */
  private boolean followAdvice(BackupException rejection, Chain chain) {
    Matcher advice = ADVICE.matcher(String.valueOf(rejection.getMessage()));
    long advisedTs = advice.find() ? Long.parseLong(advice.group(1)) : 0;
    if (advisedTs <= chain.backupTs()) {
      return false;
    }
    require(restoreWithLog(chain, advisedTs), "the advice does not help: " + rejection);
    target.world().probes.hit("restore up to a gap");
    return true;
  }

  private void checkRejection(BackupException rejection, Chain chain, long restoreTs) {
    String error = "restore refused: " + rejection;
    switch (rejection.kind()) {
      case BEYOND_CHECKPOINT -> require(restoreTs > backups.checkpoint(), error);
      case LOG_TRUNCATED -> require(chain.backupTs() < backups.truncatedTs(), error);
      case LOG_GAP ->
          checker.reportBulkChangeRefusal(
              View.LOG_RESTORE, target.layout.keys(), chain.backupTs(), restoreTs, sourceTs, error);
      default -> throw new ClusterViolation(error);
    }
    if (rejection.kind() == Kind.BEYOND_CHECKPOINT && backups.hasFailedAfterGc()) {
      checker.reportRefusal(Change.GC_PAST_READER, View.LOG_RESTORE);
    }
    target.world().probes.hit("restore refused: " + rejection.kind());
  }

  /**
   * Reads the restored tables, and attributes each key to the backup, or the log, that had to
   * supply its version.
   */
  private void read(Chain chain, long readTs) {
    for (Table table : target.layout.txnTables()) {
      Map<String, String> rows = reader.rows(table, readTs);
      for (String key : table.keys()) {
        Version version = history.versionAt(key, readTs);
        long changedTs = version == null ? 0 : version.fromTs();
        Observation origin =
            chain.backups().stream()
                .map(CompletedBackup::observation)
                .filter(backup -> backup.readTs() >= changedTs)
                .findFirst()
                .orElse(new Observation(View.LOG_RESTORE, readTs, readTs));
        String value = rows.remove(key);
        checker.reportRows(
            new Observation(origin.view(), readTs, origin.doneTs()),
            List.of(key),
            value == null ? Map.of() : Map.of(key, value));
      }
      require(rows.isEmpty(), "the restored cluster has keys that were never written");
    }
  }

  private void requireNoLogRestore(Table table, CompletedBackup backup) {
    try {
      restore(target, List.of(backup), OptionalLong.of(backups.checkpoint()), random);
    } catch (BackupException e) {
      require(e.kind() == Kind.INCOMPATIBLE, "restore refused: " + e);
      checker.reportRawKeysRefusal(View.LOG_RESTORE, table.keys());
      return;
    }
    throw new ClusterViolation("a log was applied to a raw backup");
  }

  private void requireKeyspace() {
    List<Integer> ids =
        SimClusterClient.withRetries(() -> target.runTool(0, (client, _) -> client.keyspaces()))
            .stream()
            .filter(keyspace -> keyspace.getName().equals(Layout.KEYSPACE.getName()))
            .map(KeyspaceMeta::getId)
            .toList();
    require(
        ids.equals(List.of(Layout.KEYSPACE.getId())), "the restored keyspace has the ID " + ids);
  }

  private void restoreRawKeys(Table table) {
    backups
        .rawBackup(table)
        .ifPresent(backup -> {
          if (!target.layout.hasTransactions() && target.coverage.hasStreams()) {
            requireNoLogRestore(table, backup);
          }
          restore(target, List.of(backup), OptionalLong.empty(), random);
          Map<String, String> rows = reader.rows(table, 0);
          Observation snapshot = backup.observation();
          long doneMillis = Math.max(snapshot.doneMillis(), target.world().wallMillis());
          checker.reportRows(
              new Observation(
                  snapshot.view(),
                  snapshot.readTs(),
                  snapshot.doneTs(),
                  snapshot.fromMillis(),
                  doneMillis),
              table.keys(),
              rows);
        });
  }
}
