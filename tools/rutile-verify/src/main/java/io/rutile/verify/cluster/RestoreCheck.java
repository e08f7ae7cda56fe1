package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.BackupException.Kind;
import io.rutile.backup.coordinator.RestoreCoordinator;
import io.rutile.backup.coordinator.RestoreSpec;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.verify.cluster.BackupOperator.Chain;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * One point-in-time recovery by the production coordinator into a new simulated cluster. The result
 * must equal the history at the restore point. A refusal must have a reason that the simulation
 * knows to be true, and must leave the cluster fit for the next attempt.
 */
final class RestoreCheck {
  private static final int ATTEMPTS = 4;
  private static final int CONCURRENCY_MAX = 4;

  private final MovementCluster target;
  private final BackupOperator backups;
  private final TableImport imports;
  private final CommitHistory history;
  private final SplittableRandom random;
  private final Probes probes;
  private long restoredTs;

  RestoreCheck(
      MovementCluster target,
      BackupOperator backups,
      TableImport imports,
      CommitHistory history,
      SplittableRandom random) {
    this.target = target;
    this.backups = backups;
    this.imports = imports;
    this.history = history;
    this.random = random;
    this.probes = target.world.probes;
  }

  /**
   * @param sourceTs the source's last timestamp, to which the target's oracle is raised
   * @param troubleNanos how long the target and the storage have trouble; may be 0
   */
  void run(long sourceTs, long troubleNanos) {
    SimWorld world = target.world;
    target.runUntilWhole();
    world.placement.raiseTimestamps(sourceTs);
    long end = world.now() + troubleNanos;
    target.bucket.startTrouble(world, end);
    world.start(
        "restore",
        self -> {
          self.sleep(random.nextLong(troubleNanos / 2 + 1));
          restoreAnyPoint();
        });
    target.trouble.run(end);
    target.runUntilWhole();
    require(
        world.runToEnd(world.now() + MovementCluster.CALM_NANOS), "the restore does not finish");
    target.verify("the restored cluster", world.placement.timestamp(), history, restoredTs);
    target.awaitMemoryReleased();
  }

  private void restoreAnyPoint() {
    for (int i = 0; i < ATTEMPTS && restoredTs == 0; i++) {
      Chain chain = backups.chains().get(random.nextInt(backups.chains().size()));
      long restoreTs = restorePoint(chain);
      if (!imports.ranBetween(restoreTs, restoreTs)) {
        restore(chain, OptionalLong.of(restoreTs));
      }
    }
    if (restoredTs == 0) {
      restore(backups.chains().getLast(), OptionalLong.empty());
    }
  }

  /** The checkpoint, just beyond it, or right at or before a commit. */
  private long restorePoint(Chain chain) {
    long checkpoint = Math.max(chain.backupTs(), backups.checkpoint());
    List<CommitHistory.Version> changes = history.changes(chain.backupTs(), checkpoint);
    return switch (random.nextInt(6)) {
      case 0 -> checkpoint + 1;
      case 1, 2 -> checkpoint;
      default ->
          changes.isEmpty()
              ? checkpoint
              : changes.get(random.nextInt(changes.size())).commitTs() - random.nextInt(2);
    };
  }

  /**
   * @param point empty for the backups alone
   */
  private void restore(Chain chain, OptionalLong point) {
    CipherInfo plain = CipherInfo.getDefaultInstance();
    var log = new RestoreSpec.Log(BackupOperator.LOG, plain, point);
    RestoreSpec spec =
        new RestoreSpec(
            chain.backups(),
            plain,
            point.isPresent() ? Optional.of(log) : Optional.empty(),
            1 + random.nextInt(CONCURRENCY_MAX),
            random.nextBoolean());
    long restoreTs = point.orElse(chain.backupTs());
    SimClusterClient client = new SimClusterClient(target);
    try {
      restoredTs =
          SimClusterClient.persistently(
                  () -> new RestoreCoordinator(client, client.context(random.nextLong())).run(spec))
              .restoreTs();
    } catch (BackupException e) {
      require(point.isPresent() && isTrue(e.kind(), chain, restoreTs), "restore refused: " + e);
      probes.hit("restore refused: " + e.kind());
      return;
    }
    require(restoredTs == restoreTs, "asked to restore to " + restoreTs + ", got " + restoredTs);
    require(
        restoreTs <= Math.max(chain.backupTs(), backups.checkpoint()),
        "restored to " + restoreTs + ", beyond the checkpoint");
    if (restoreTs > chain.backupTs() && imports.ranBetween(0, restoreTs)) {
      probes.hit("restore with the log after an import");
    }
    probes.hit(restoreTs > chain.backupTs() ? "restore with the log" : "restore of backups alone");
  }

  private boolean isTrue(Kind reason, Chain chain, long restoreTs) {
    return switch (reason) {
      case BEYOND_CHECKPOINT -> restoreTs > backups.checkpoint();
      case LOG_TRUNCATED -> chain.backupTs() < backups.truncatedTs();
      // A store that cannot record the end of an ingest leaves a gap that outlasts the run.
      case LOG_GAP -> imports.ranBetween(0, restoreTs);
      default -> false;
    };
  }
}
