package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.proto.cdcpb.ChangeDataRequest.KvAPI;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import io.rutile.verify.pairs.Judge;
import io.rutile.verify.pairs.PairCounts;
import io.rutile.verify.pairs.View;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A deterministic simulation that combines every way to change data with every way to read it. The
 * production classes run under the faults of {@link ClusterSim}, with object storage that is slow
 * or fails, and with memory quotas as small as a few values. Blocking code runs on {@link Fibers}.
 *
 * <p>Writers record the {@link History}. Readers, feeds, watches and restores report what they see
 * to the {@link Judge}, which checks it against the {@link PairTable}. The other invariants are:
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
          "restore of backups alone",
          "restore refused: BEYOND_CHECKPOINT",
          "restore refused: LOG_TRUNCATED",
          "restore refused: LOG_GAP");

  private static final int STORES = 4;
  private static final int TARGET_STORES = 3;
  private static final int WRITERS = 4;
  private static final int SPLITS_MAX = 4;

  /** Faults come in bursts, with lulls in which checkpoints, GC and backups make progress. */
  private static final long BURST_NANOS_MAX = 30 * SimWorld.SECOND;

  private static final long LULL_NANOS_MAX = 15 * SimWorld.SECOND;
  private static final long WARM_UP_NANOS_MAX = 5 * SimWorld.SECOND;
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
  private final History history = new History();
  private final Judge judge = new Judge(history);
  private final List<FeedConsumer> feeds = new ArrayList<>();
  private final Path directory;
  private final Layout layout;
  private final SimBucket bucket;
  private final MovementCluster source;
  private final SimWorld world;
  private final TableWriters writers;
  private final List<RawWriter> rawWriters;
  private final TableReader reader;
  private final TableWatchers watchers;
  private final BackupOperator backups;
  private final TableAdmin admin;

  private DataMovementSim(long seed, Path directory) {
    random = new SplittableRandom(seed);
    this.directory = directory;
    layout = Layout.draw(random.split());
    bucket = new SimBucket(random.split(), probes);
    source =
        new MovementCluster(
            STORES, layout, random.split(), directory.resolve("source"), bucket, probes);
    world = source.world;
    writers = new TableWriters(source, history);
    rawWriters =
        layout.rawTables().stream()
            .map(table -> new RawWriter(source, history, table, random.split()))
            .toList();
    reader = new TableReader(source, history, judge, random.split());
    watchers = new TableWatchers(source, judge, random.split());
    backups = new BackupOperator(source, judge, random.split());
    admin = new TableAdmin(source, history, writers, reader, backups, random.split());
    source.garbage.onDropped(
        () -> history.addGcRun(source.garbage.safePoint(), world.placement.timestamp()));
  }

  /**
   * Runs a seed.
   *
   * @param faultSeconds the length of the fault phase, in virtual seconds
   * @throws ClusterViolation if an invariant is violated
   */
  public static Outcome run(long seed, int faultSeconds) {
    return ClusterSim.inDirectory(
        seed, directory -> new DataMovementSim(seed, directory).simulate(seed, faultSeconds));
  }

  private Outcome simulate(long seed, int faultSeconds) {
    long lastTs;
    try (source) {
      source.runUntilReplicated();
      if (layout.api() == APIVersion.V2) {
        source.run("creating a keyspace", _ -> source.pd.createKeyspace(Layout.KEYSPACE));
      }
      long firstTs = world.placement.timestamp();
      runWorkload(world.now() + faultSeconds * SimWorld.SECOND);
      switch (random.nextInt(4)) {
        case 0 -> destroyTable();
        case 1 -> loseStores();
        default -> {}
      }
      checkRefusals(firstTs);
      catchUp();
      lastTs = world.placement.timestamp();
    }
    judge.judge();
    backups.verify(history);
    long trace = 31 * world.cluster.network().traceHash() + restore(lastTs);
    judge.judge();
    for (FeedConsumer feed : feeds) {
      trace = 31 * trace + feed.traceHash();
    }
    int versions = (int) history.versions().count();
    return new Outcome(
        seed, world.now(), versions, 31 * trace + bucket.traceHash(), probes, judge.counts());
  }

  private void runWorkload(long end) {
    if (layout.hasTransactions()) {
      feeds.add(startFeed(KvAPI.TiDB, world.placement.timestamp(), end));
    }
    if (layout.api() == APIVersion.V2) {
      feeds.add(startFeed(KvAPI.RawKV, world.placement.timestamp(), end));
    }
    watchers.start();
    startWriters(end);
    reader.start(end);
    for (int i = random.nextInt(SPLITS_MAX); i >= 0; i--) {
      source.injector.split();
      world.run(world.now() + random.nextLong(WARM_UP_NANOS_MAX / SPLITS_MAX));
    }
    source.run("the first backup", _ -> backups.begin());
    backups.start(end);
    if (layout.hasTransactions()) {
      admin.start(end);
    }
    source.garbage.startKeeper(world, writers, random.split(), end);
    bucket.startFaults(world, end);
    while (world.now() < end) {
      source.injector.run(Math.min(end, world.now() + random.nextLong(BURST_NANOS_MAX)));
      world.run(Math.min(end, world.now() + random.nextLong(LULL_NANOS_MAX)));
    }
    source.runUntilReplicated();
    awaitClients();
  }

  private FeedConsumer startFeed(KvAPI kind, long startTs, long faultsUntilNanos) {
    FeedConsumer feed = new FeedConsumer(source, judge, kind, startTs, random.split());
    feed.start(faultsUntilNanos);
    return feed;
  }

  private void startWriters(long untilNanos) {
    for (int i = 0; i < WRITERS && layout.hasTransactions(); i++) {
      writers.start(i, random.split(), untilNanos);
    }
    rawWriters.forEach(writer -> writer.start(untilNanos));
  }

  private void awaitClients() {
    require(world.runToEnd(world.now() + MovementCluster.CALM_NANOS), "clients get no responses");
  }

  private void drain() {
    source.run("settling", _ -> writers.drainAll());
  }

  private void destroyTable() {
    if (layout.hasTransactions()) {
      drain();
      // Wait for the log backup first, as TiDB's GC does.
      backups.awaitCheckpoint(world.placement.timestamp());
      source.runUntil(source.checker::replicasEqual, source.checker::firstDifference);
      source.run("destroying a table", _ -> admin.destroyTable());
    }
  }

  /** The loss comes right after some writes, which a survivor may have missed. */
  private void loseStores() {
    int survivor = random.nextInt(STORES);
    if (random.nextBoolean()) {
      source.injector.crash(survivor);
    }
    startWriters(world.now() + LAST_WRITES_NANOS);
    awaitClients();
    drain();
    source.run("the last queries", _ -> layout.txnTables().forEach(reader::fillCache));
    feeds.forEach(FeedConsumer::onLoss);
    StoreLoss loss = new StoreLoss(source, history);
    loss.loseAndRecover(survivor, random);
    drain();
    source.run(
        "reading after the recovery",
        _ -> {
          loss.record(reader);
          layout.tables().forEach(reader::readEveryWay);
          backups.backUp(true);
          backups.backUp(false);
        });
  }

  /** Requests the views that the cluster must refuse. */
  private void checkRefusals(long firstTs) {
    source.run(
        "the last backups",
        _ -> {
          if (layout.rawTables().stream().anyMatch(table -> backups.rawBackup(table).isEmpty())) {
            backups.backUpRawKeys();
          }
          backups.checkRefusals();
        });
    if (layout.api() != APIVersion.V2 && !layout.rawTables().isEmpty()) {
      requireRefusedFeed(KvAPI.RawKV, world.placement.timestamp());
      judge.refusedRawKeys(View.CHANGEFEED, layout.rawKeys());
    }
    if (source.garbage.safePoint() > firstTs) {
      requireRefusedFeed(KvAPI.TiDB, firstTs - 1);
      judge.refused(Change.GC_PAST_READER, View.CHANGEFEED);
      if (layout.hasTransactions()) {
        watchers.watchFrom(firstTs - 1);
      }
      if (layout.hasTransactions() && source.garbage.hasRetention() && !source.hasLostStores) {
        source.run(
            "a late reader", _ -> reader.readTooLate(layout.txnTables().getFirst(), firstTs));
      }
    }
  }

  private void requireRefusedFeed(KvAPI kind, long startTs) {
    FeedConsumer feed = startFeed(kind, startTs, 0);
    source.runUntil(() -> feed.refusal().isPresent(), () -> "a change feed is not refused");
    feed.close();
  }

  /** Waits until the log, the feeds and the watches have caught up. */
  private void catchUp() {
    if (layout.hasTransactions()) {
      // Clients and GC have stopped, so log backup itself must resolve this lock.
      source.run(
          "the last client",
          self -> {
            while (!writers.abandonLock(random, Draws.oneOf(random, layout.txnTables()))) {
              self.sleep(SimWorld.SECOND);
            }
          });
      backups.awaitCheckpoint(world.placement.timestamp());
      drain();
    }
    long settledTs = world.placement.timestamp();
    source.run("the last reads", _ -> layout.tables().forEach(reader::verify));
    feeds.forEach(feed -> feed.catchUp(settledTs));
    source.runUntil(() -> watchers.havePassed(settledTs), () -> "a watch does not catch up");
    feeds.forEach(FeedConsumer::close);
    watchers.close();
    source.awaitMemoryReleased();
  }

  /** Returns the trace hash of the target cluster. */
  private long restore(long sourceTs) {
    try (MovementCluster target =
        new MovementCluster(
            TARGET_STORES, layout, random.split(), directory.resolve("target"), bucket, probes)) {
      new RestoreCheck(target, backups, history, judge, random.split(), sourceTs)
          .run(random.nextInt(3) == 0 ? RESTORE_FAULT_NANOS : 0);
      return target.world.cluster.network().traceHash();
    }
  }
}
