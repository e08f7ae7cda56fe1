package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

/**
 * One simulated life of a cluster whose data is on the move. The production classes of log backup,
 * backup and restore, CDC, import, flashback and GC run together with transactions of every kind,
 * under the trouble of {@link ClusterSim}, with object storage that is slow or fails, and with
 * memory quotas as small as a few values. Blocking code runs on {@link Fibers}.
 *
 * <p>All checks compare against the {@link CommitHistory}, which only clients write:
 *
 * <ul>
 *   <li>no log backup checkpoint ever passes a change that is not durably in the log ({@link
 *       LogAudit}), and after the trouble the checkpoint catches up, past an abandoned lock too,
 *       unless the task was stopped or has failed for a true reason;
 *   <li>a restore into a second cluster equals the source at the restore point, or is refused for a
 *       true reason ({@link RestoreCheck});
 *   <li>a change feed read by TiCDC's rules equals the source ({@link FeedConsumer});
 *   <li>accounted memory stays within its quota and returns to zero;
 *   <li>PD never gives two ranges for one epoch ({@link EpochRangeChecker}), and a region never has
 *       two leases.
 * </ul>
 */
public final class DataMovementSim {
  /** Places that nearly every life reaches. Without them it would test less than it claims. */
  public static final List<String> COMMON_PROBES =
      List.of(
          "rollback",
          "overlapped rollback",
          "flashback",
          "feed stream lost",
          "feed resubscribed after a split or merge",
          "feed resubscribed at another leader",
          "storage failed",
          "lock resolved by log backup",
          "full backup",
          "backup met a lock",
          "restore with the log");

  /** Places that take some dozens of lives to reach. */
  public static final List<String> RARE_PROBES =
      List.of(
          "flashback over a lock",
          "import",
          "SST sent to a replica",
          "feed congested",
          "storage slow",
          "log memory full",
          "log truncated",
          "log backup stopped",
          "log backup failed after GC",
          "incremental backup",
          "backup refused after GC",
          "restore with the log after an import",
          "restore of backups alone",
          "restore refused: BEYOND_CHECKPOINT",
          "restore refused: LOG_TRUNCATED",
          "restore refused: LOG_GAP");

  private static final int STORES = 4;

  /** Trouble comes in bursts, with lulls in which checkpoints, GC and backups make progress. */
  private static final long BURST_NANOS_MAX = 40 * SimWorld.SECOND;

  private static final long LULL_NANOS_MAX = 20 * SimWorld.SECOND;
  private static final int WRITERS = 5;
  private static final long WARM_UP_NANOS_MAX = 5 * SimWorld.SECOND;
  private static final long RESTORE_TROUBLE_NANOS = 30 * SimWorld.SECOND;
  private static final long DDL_INTERVAL_NANOS_MAX = 40 * SimWorld.SECOND;

  /**
   * What a run did.
   *
   * @param traceHash of every message, feed event and stored object
   */
  public record Outcome(
      long seed, long virtualNanos, int versions, long traceHash, Probes probes) {}

  private final SplittableRandom random;
  private final Probes probes = new Probes().declare(COMMON_PROBES).declare(RARE_PROBES);
  private final CommitHistory history = new CommitHistory();
  private final Path directory;
  private final SimBucket bucket;
  private final MovementCluster source;
  private final SimWorld world;
  private final TableWriters writers;
  private final TableImport imports;
  private final BackupOperator backups;

  private DataMovementSim(long seed, Path directory) {
    random = new SplittableRandom(seed);
    this.directory = directory;
    bucket = new SimBucket(random.split(), probes);
    source =
        new MovementCluster(STORES, random.split(), directory.resolve("source"), bucket, probes);
    world = source.world;
    writers = new TableWriters(world, source.garbage, history);
    imports = new TableImport(source, history);
    backups = new BackupOperator(source, imports, random.split());
  }

  /**
   * Lives one life.
   *
   * @param troubleSeconds virtual seconds of trouble
   * @throws ClusterViolation when a promise was broken
   */
  public static Outcome run(long seed, int troubleSeconds) {
    return ClusterSim.inDirectory(
        seed, directory -> new DataMovementSim(seed, directory).live(seed, troubleSeconds));
  }

  private Outcome live(long seed, int troubleSeconds) {
    FeedConsumer feed;
    long lastTs;
    try (source) {
      source.runUntilWhole();
      feed = new FeedConsumer(source, random.split());
      runWorkload(feed, world.now() + troubleSeconds * SimWorld.SECOND);
      lastTs = judgeSource(feed);
    }
    long trace = 31 * world.cluster.network().traceHash() + feed.traceHash();
    trace = 31 * trace + restore("troubled-target", lastTs, RESTORE_TROUBLE_NANOS);
    trace = 31 * trace + restore("calm-target", lastTs, 0);
    return new Outcome(
        seed,
        world.now(),
        history.changes(0, lastTs).size(),
        31 * trace + bucket.traceHash(),
        probes);
  }

  private void runWorkload(FeedConsumer feed, long end) {
    feed.start(end);
    for (int i = 0; i < WRITERS; i++) {
      writers.start(i, random.split(), end);
    }
    world.run(world.now() + random.nextLong(WARM_UP_NANOS_MAX));
    source.run("the first backup", self -> backups.begin());
    backups.start(end);
    startDdl(random.split(), end);
    source.garbage.startKeeper(world, writers, random.split(), end);
    bucket.startTrouble(world, end);
    while (world.now() < end) {
      source.trouble.run(Math.min(end, world.now() + random.nextLong(BURST_NANOS_MAX)));
      world.run(Math.min(end, world.now() + random.nextLong(LULL_NANOS_MAX)));
    }
    source.runUntilWhole();
    require(world.runToEnd(world.now() + MovementCluster.CALM_NANOS), "clients get no answers");
  }

  /** Returns a timestamp above all commits and checkpoints. */
  private long judgeSource(FeedConsumer feed) {
    // No client or GC runs any more, so only log backup itself can get past this lock.
    source.run(
        "the last client",
        self -> {
          while (!writers.abandonLock(self, random, Table.any(random))) {
            self.sleep(SimWorld.SECOND);
          }
        });
    backups.awaitCheckpoint(world.placement.timestamp());
    for (Table table : Table.values()) {
      source.run("settling", self -> writers.exclusively(self, table, () -> {}));
    }
    long settledTs = world.placement.timestamp();
    source.verify("the source", settledTs, history, settledTs);
    source.runUntil(
        () -> feed.resolvedTs() >= settledTs, () -> "the change feed does not catch up");
    feed.verify(history);
    feed.close();
    source.awaitMemoryReleased();
    backups.verify(history);
    return world.placement.timestamp();
  }

  /** Returns the trace hash of the target cluster. */
  private long restore(String name, long sourceTs, long troubleNanos) {
    try (MovementCluster target =
        new MovementCluster(STORES, random.split(), directory.resolve(name), bucket, probes)) {
      new RestoreCheck(target, backups, imports, history, random.split())
          .run(sourceTs, troubleNanos);
      return target.world.cluster.network().traceHash();
    }
  }

  /** Flashbacks and, in some lives, imports, each on a table that it has for itself. */
  private void startDdl(SplittableRandom own, long untilNanos) {
    TableFlashback flashback = new TableFlashback(source, history);
    boolean importing = own.nextBoolean();
    world.start(
        "ddl",
        self -> {
          while (self.sleepBefore(own.nextLong(DDL_INTERVAL_NANOS_MAX), untilNanos)) {
            Table table = Table.any(own);
            writers.exclusively(
                self,
                table,
                () -> {
                  if (importing && own.nextBoolean()) {
                    imports.run(table, own);
                    return;
                  }
                  if (own.nextBoolean() && writers.abandonLock(self, own, table)) {
                    probes.hit("flashback over a lock");
                  }
                  flashback.run(table, own);
                });
          }
        });
  }
}
