package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.verify.pairs.PairCounts;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A deterministic simulation that combines every way to change data with every way to read it. The
 * production classes run under the faults of {@link ClusterSim}, with object storage that is slow
 * or fails, and with memory quotas as small as a few values. Blocking code runs on {@link Fibers}.
 *
 * <p>Besides the checks of its {@link TableWorkload}, the invariants are:
 *
 * <ul>
 *   <li>no log backup checkpoint passes a change that is not durably in the log ({@link LogAudit}),
 *       and once the faults stop the checkpoint catches up, even past an abandoned lock, unless the
 *       task was stopped or has failed for a valid reason;
 *   <li>change feeds follow the protocol as TiCDC interprets it ({@link FeedConsumer});
 *   <li>accounted memory stays within its quota and returns to zero;
 *   <li>PD never returns two ranges for one epoch ({@link EpochRangeChecker}), and a region never
 *       has two leases.
 * </ul>
 */
public final class DataMovementSim {
  /** The probes that a long run must hit. A missed probe means lost coverage. */
  public static final List<String> PROBES =
      List.of(
          "rollback",
          "overlapped rollback",
          "key repeated in a prewrite",
          "key flushed again",
          "lock pushed by a reader",
          "query served from the cache",
          "flashback",
          "flashback over a lock",
          "SST sent to a replica",
          "feed stream lost",
          "feed congested",
          "feed resubscribed after a split or merge",
          "feed resubscribed at another leader",
          "storage failed",
          "storage slow",
          "lock resolved by log backup",
          "log memory full",
          "log truncated",
          "log backup stopped",
          "log backup failed after GC",
          "backup met a lock",
          "restore with the log",
          "restore up to a gap",
          "restore of backups alone",
          "restore refused: BEYOND_CHECKPOINT",
          "restore refused: LOG_TRUNCATED",
          "restore refused: LOG_GAP");

  private static final int STORES = 4;
  private static final int TARGET_STORES = 3;

  private static final int MAX_SPLITS = 4;

  /**
   * Faults come in bursts, separated by quiet periods in which checkpoints, GC and backups make
   * progress.
   */
  private static final long MAX_BURST_NANOS = 30 * SimWorld.SECOND;

  private static final long MAX_QUIET_NANOS = 15 * SimWorld.SECOND;
  private static final long MAX_WARM_UP_NANOS = 5 * SimWorld.SECOND;
  private static final long LAST_WRITES_NANOS = 5 * SimWorld.SECOND;
  private static final long RESTORE_FAULT_NANOS = 15 * SimWorld.SECOND;

  /**
   * Statistics of a run without violations.
   *
   * @param traceHash a hash of every message, feed event and stored object
   */
  public record Outcome(
      long seed,
      long virtualNanos,
      int versions,
      long traceHash,
      Probes probes,
      PairCounts pairs) {}

  private final SplittableRandom random;
  private final Probes probes = new Probes().declare(PROBES);

  private final Path directory;
  private final Layout layout;
  private final SimBucket bucket;
  private final MovementCluster source;
  private final SimWorld world;
  private final LogAudit audit;
  private final TableWorkload workload;

  private DataMovementSim(long seed, Path directory) {
    random = new SplittableRandom(seed);
    this.directory = directory;
    layout = Layout.generate(random.split());
    bucket = new SimBucket(random.split(), probes);
    source =
        new MovementCluster(
            STORES, layout, random.split(), directory.resolve("source"), bucket, probes);
    world = source.world;
    audit = new LogAudit(source, BackupOperator.LOG_FOLDER);
    bucket.onStored(audit::onStored);
    source.pd.onPut(audit::onPublished);
    source.onFlush(audit::onFlush);
    workload = new TableWorkload(source, audit::storedCheckpoint, random.split());
  }

  /**
   * Runs a seed.
   *
   * @param faultSeconds the length of the fault phase, in virtual seconds
   * @throws ClusterViolation if an invariant is violated
   */
  public static Outcome run(long seed, int faultSeconds) {
    return ClusterSim.runInTempDirectory(
        seed, directory -> new DataMovementSim(seed, directory).simulate(seed, faultSeconds));
  }

  private Outcome simulate(long seed, int faultSeconds) {
    long lastTs;
    try (source) {
      source.runUntilReplicated();

      runWorkload(world.now() + faultSeconds * SimWorld.SECOND);
      switch (random.nextInt(4)) {
        case 0 -> workload.destroyTable(this::awaitEqualReplicas);
        case 1 -> loseStores();
        default -> {}
      }
      workload.checkRefusals();
      workload.catchUp();
      source.awaitMemoryReleased();
      lastTs = world.placement.timestamp();
    }
    workload.checker.checkPending();
    audit.verify(workload.history, workload.backups.startTs());
    long trace = 31 * world.cluster.network().traceHash() + restore(lastTs);
    workload.checker.checkPending();
    trace = 31 * trace + workload.traceHash();
    int versions = (int) workload.history.versions().count();
    return new Outcome(
        seed,
        world.now(),
        versions,
        31 * trace + bucket.traceHash(),
        probes,
        workload.checker.counts());
  }

  private void runWorkload(long end) {
    Phase phase = new Phase(world, end);
    workload.startClients(phase);
    for (int i = random.nextInt(MAX_SPLITS); i >= 0; i--) {
      source.injector.split();
      world.run(world.now() + random.nextLong(MAX_WARM_UP_NANOS / MAX_SPLITS));
    }
    workload.startAdminTasks(phase);
    bucket.startFaults(world, end);
    while (world.now() < end) {
      source.injector.run(Math.min(end, world.now() + random.nextLong(MAX_BURST_NANOS)));
      world.run(Math.min(end, world.now() + random.nextLong(MAX_QUIET_NANOS)));
    }
    source.runUntilReplicated();
    workload.awaitClients();
  }

  private void awaitEqualReplicas() {
    source.runUntil(source.checker::replicasEqual, source.checker::firstDifference);
    // Stores destroy a range one after another, so the replicas will differ for a while.
    world.cluster.allowDifferentReplicas();
  }

  /** Loses stores right after some writes, which a surviving store may have missed. */
  private void loseStores() {
    int survivor = random.nextInt(STORES);
    if (random.nextBoolean()) {
      source.injector.crash(survivor);
    }
    workload.startWriters(new Phase(world, world.now() + LAST_WRITES_NANOS));
    workload.awaitClients();
    workload.beforeLoss();
    new StoreLoss(source).loseAndRecover(survivor, random);
    workload.afterLoss();
  }

  /** Restores into a new cluster, and returns that cluster's trace hash. */
  private long restore(long sourceTs) {
    try (MovementCluster target =
        new MovementCluster(
            TARGET_STORES, layout, random.split(), directory.resolve("target"), bucket, probes)) {
      long faultNanos = random.nextInt(3) == 0 ? RESTORE_FAULT_NANOS : 0;
      target.runUntilReplicated();
      target.world.placement.raiseTimestamps(sourceTs);
      long end = target.world.now() + faultNanos;
      bucket.startFaults(target.world, end);
      target.world.start(
          "restore",
          self -> {
            self.sleep(random.nextLong(faultNanos / 2 + 1));
            workload.restoreInto(target, sourceTs);
          });
      target.injector.run(end);
      require(
          target.world.runToEnd(target.world.now() + TableCluster.RECOVERY_TIMEOUT_NANOS),
          "the restore does not finish");
      target.awaitMemoryReleased();
      return target.world.cluster.network().traceHash();
    }
  }
}
