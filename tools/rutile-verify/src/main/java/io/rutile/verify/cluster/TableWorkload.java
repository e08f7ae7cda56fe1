package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.cdcpb.ChangeDataRequest.KvAPI;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import io.rutile.verify.pairs.ResultChecker;
import io.rutile.verify.pairs.Version;
import io.rutile.verify.pairs.View;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * A workload that combines every kind of data change with every way to read data. Writers record
 * their changes in the {@link History}. Readers, change feeds, watches and restores report their
 * results to the {@link ResultChecker}, which checks them against the {@link PairTable}. Owned by
 * the thread that runs the {@link World}.
 */
final class TableWorkload {
  private static final int WRITERS = 4;

  /** TiKV stamps raw writes from a cache of timestamps, which can be a few seconds old. */
  private static final long TIKV_RAW_TIMESTAMP_LAG = TimeStamp.compose(10_000, 0);

  final History history = new History();
  final ResultChecker checker = new ResultChecker(history);
  final BackupOperator backups;

  private final TableCluster source;
  private final World world;
  private final Layout layout;
  private final SplittableRandom random;
  private final List<FeedConsumer> feeds = new ArrayList<>();
  private final TableWriters writers;
  private final List<RawWriter> rawWriters;
  private final TableReader reader;
  private final TableWatchers watchers;
  private final TableAdmin admin;
  private long firstTs;
  private long lossTs;

  /**
   * @param logCheckpoint supplies the largest checkpoint in the log backup's storage, or 0 if there
   *     is none
   */
  TableWorkload(TableCluster source, LongSupplier logCheckpoint, SplittableRandom random) {
    this.source = source;
    this.world = source.world();
    this.layout = source.layout;
    this.random = random;
    writers = new TableWriters(source, history);
    rawWriters =
        layout.rawTables().stream()
            .map(table -> new RawWriter(source, history, table, random.split()))
            .toList();
    reader = new TableReader(source, history, checker, random.split());
    watchers = new TableWatchers(source, checker, random.split());
    backups = new BackupOperator(source, checker, logCheckpoint, random.split());
    admin = new TableAdmin(source, history, writers, reader, backups, random.split());
    source.gc.onDropped(() -> history.addGcRun(source.gc.safePoint(), world.timestamp()));
  }

  /** Starts the feeds, watches, writers and the reader. The cluster must be healthy. */
  void startClients(Phase phase) {
    if (layout.api() == APIVersion.V2) {
      source.run(
          "creating a keyspace",
          _ ->
              source.runTool(
                  0,
                  (client, _) -> {
                    client.createKeyspace(Layout.KEYSPACE);
                    return true;
                  }));
    }
    firstTs = world.timestamp();
    if (source.coverage.hasStreams()) {
      startStreams(phase);
    }
    startWriters(phase);
    reader.start(phase);
  }

  void startReader(Phase phase) {
    reader.start(phase);
  }

  private void startStreams(Phase phase) {
    if (layout.hasTransactions()) {
      feeds.add(startFeed(KvAPI.TiDB, world.timestamp(), phase));
    }
    if (layout.api() == APIVersion.V2) {
      long lag = source.coverage.hasTikv() ? TIKV_RAW_TIMESTAMP_LAG : 0;
      feeds.add(startFeed(KvAPI.RawKV, world.timestamp() - lag, phase));
    }
    watchers.start();
  }

  /** Starts backups, whole-table operations and GC. The cluster must be healthy. */
  void startAdminTasks(Phase phase) {
    source.run("the first backup", _ -> backups.begin());
    backups.start(phase);
    if (layout.hasTransactions() && source.coverage.hasTableChanges()) {
      admin.start(phase);
    }
    source.gc.startAdvancer(world, writers, random.split(), phase);
  }

  /**
   * Destroys a transactional table, if there is one. The clients must have finished.
   *
   * @param awaitReplicas waits until no replica lags
   */
  void destroyTable(Runnable awaitReplicas) {
    if (layout.hasTransactions()) {
      drain();
      // Wait for the log backup first, as TiDB's GC does.
      backups.awaitCheckpoint(world.timestamp());
      awaitReplicas.run();
      source.run("destroying a table", _ -> admin.destroyTable());
    }
  }

  /** Completes the history before stores are lost. The clients must have finished. */
  void beforeLoss() {
    drain();
    source.run("the last queries", _ -> layout.txnTables().forEach(reader::fillCache));
    feeds.forEach(FeedConsumer::onStoreLoss);
    lossTs = world.timestampAfterCommits();
    source.hasLostStores = true;
  }

  /**
   * Checks the data after unsafe recovery, when each key may have any earlier value, or none. The
   * first read determines which value a key has, and every other way to read it must agree.
   */
  void afterLoss() {
    drain();
    source.run(
        "reading after the recovery",
        _ -> {
          recordSurvivingValues();
          layout.tables().forEach(reader::readAllViews);
          backups.backUp(true);
          backups.backUp(false);
        });
  }

  /** Records the surviving values in the history. All locks must have been resolved. */
  private void recordSurvivingValues() {
    for (Table table : layout.tables()) {
      long readTs = world.timestamp();
      Map<String, String> rows = reader.rows(table, readTs);
      for (String key : table.keys()) {
        Optional<String> value = Optional.ofNullable(rows.get(key));
        Version.Expiry expiry =
            value.isEmpty() ? Version.Expiry.NEVER : findCommittedVersion(key, value).expiry();
        history.add(new Version(key, Change.UNSAFE_RECOVERY, lossTs, readTs, value, expiry));
      }
    }
  }

  private Version findCommittedVersion(String key, Optional<String> value) {
    return history.versions(key).values().stream()
        .filter(version -> version.value().equals(value))
        .findFirst()
        .orElseThrow(
            () -> new ClusterViolation("after unsafe recovery, a value that was never committed"));
  }

  private FeedConsumer startFeed(KvAPI kind, long startTs, Phase faultPhase) {
    FeedConsumer feed = new FeedConsumer(source, checker, kind, startTs, random.split());
    feed.start(faultPhase);
    return feed;
  }

  void startWriters(Phase phase) {
    for (int i = 0; i < WRITERS && layout.hasTransactions(); i++) {
      writers.start(i, random.split(), phase);
    }
    rawWriters.forEach(writer -> writer.start(phase));
  }

  void awaitClients() {
    require(
        world.runToEnd(world.now() + TableCluster.RECOVERY_TIMEOUT_NANOS),
        "clients get no responses");
  }

  private void drain() {
    source.run("settling", _ -> writers.drainAll());
  }

  /** Checks that the cluster refuses the backups, feeds and reads that it must not serve. */
  void checkRefusals() {
    if (!source.coverage.expectsRejections()) {
      return;
    }
    source.run(
        "the last backups",
        _ -> {
          if (layout.rawTables().stream().anyMatch(table -> backups.rawBackup(table).isEmpty())) {
            backups.backUpRawKeys();
          }
          backups.checkRejections();
        });
    if (layout.api() != APIVersion.V2 && !layout.rawTables().isEmpty()) {
      requireRefusedFeed(KvAPI.RawKV, world.timestamp());
      checker.reportRawKeysRefusal(View.CHANGEFEED, layout.rawKeys());
    }
    if (source.gc.safePoint() > firstTs) {
      requireRefusedFeed(KvAPI.TiDB, firstTs - 1);
      checker.reportRefusal(Change.GC_PAST_READER, View.CHANGEFEED);
      if (layout.hasTransactions()) {
        watchers.watchFrom(firstTs - 1);
      }
      if (layout.hasTransactions() && source.gc.hasRetention() && !source.hasLostStores) {
        source.run(
            "a late reader",
            _ -> reader.readBelowSafePoint(layout.txnTables().getFirst(), firstTs));
      }
    }
  }

  private void requireRefusedFeed(KvAPI kind, long startTs) {
    FeedConsumer feed = startFeed(kind, startTs, new Phase(world, 0));
    source.runUntil(() -> feed.fatalError().isPresent(), () -> "a change feed is not refused");
    feed.close();
  }

  /** Waits until the log backup, the change feeds and the watches have caught up. */
  void catchUp() {
    if (layout.hasTransactions()) {
      // Leave a lock behind. Clients and GC have stopped, so log backup itself must resolve it.
      source.run(
          "the last client",
          self -> {
            while (!writers.abandonLock(random, RandomChoices.oneOf(random, layout.txnTables()))) {
              self.sleep(World.SECOND);
            }
          });
      if (source.coverage.hasTikv()) {
        drain(); // TiKV leaves that to TiDB.
      }
      backups.awaitCheckpoint(world.timestamp());
      drain();
    }
    long settledTs = world.timestamp();
    source.run("the last reads", _ -> layout.tables().forEach(reader::verify));
    feeds.forEach(feed -> feed.catchUp(settledTs));
    source.runUntil(() -> watchers.haveReached(settledTs), () -> "a watch does not catch up");
    feeds.forEach(FeedConsumer::close);
    watchers.close();
  }

  /** A hash of everything that the feeds have received. */
  long traceHash() {
    return feeds.stream().mapToLong(FeedConsumer::traceHash).reduce(0, (a, b) -> 31 * a + b);
  }

  /**
   * Restores into an empty cluster, and verifies the result. Must run on a fiber, after {@link
   * #catchUp}.
   *
   * @param sourceTs the source's last timestamp, which the target's TSO must have passed
   */
  void restoreInto(TableCluster target, long sourceTs) {
    new RestoreCheck(target, backups, history, checker, random.split(), sourceTs).run();
  }
}
