package io.rutile.verify.crash;

import io.rutile.engine.api.Cf;
import io.rutile.engine.index.IndexOptions;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.testing.SimCluster;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * The region lifecycle operations under test. Each sets up a cluster, calls {@link CrashRun#begin},
 * and then performs the operation.
 */
enum Operation {
  BOOTSTRAP(Operation::bootstrap),
  SPLIT(Operation::split),
  MERGE(Operation::merge),
  ADD_REPLICA(Operation::addReplica),
  REMOVE_REPLICA(Operation::removeReplica),
  REPLACE_REPLICA(Operation::replaceReplica),
  SNAPSHOT(Operation::snapshot),
  SNAPSHOT_AFTER_MISSED_SPLIT(Operation::snapshotAfterMissedSplit),
  SNAPSHOT_AFTER_MISSED_MERGE(Operation::snapshotAfterMissedMerge),
  INGEST(Operation::ingest),
  FLASHBACK(Operation::flashback),
  LOG_TRUNCATION(Operation::logTruncation);

  /** The store that joins, leaves or falls behind. */
  private static final int LAST_STORE = 2;

  @SuppressWarnings("ImmutableEnumChecker") // references to static methods
  private final BiConsumer<CrashRun, ClusterDriver> script;

  Operation(BiConsumer<CrashRun, ClusterDriver> script) {
    this.script = script;
  }

  void perform(CrashRun run, ClusterDriver driver) {
    script.accept(run, driver);
  }

  private static void bootstrap(CrashRun run, ClusterDriver driver) {
    run.begin();
    setUp(run, driver, 1);
  }

  private static void split(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    begin(run, driver);
    driver.put("a", "before");
    driver.split("m");
    overwriteAndDrain(driver);
  }

  /**
   * Overwrites key "a", which has moved to another staging lane, and fills the new lane so that it
   * drains before the old one.
   */
  private static void overwriteAndDrain(ClusterDriver driver) {
    driver.put("a", "after");
    for (int i = 0; i < IndexOptions.SMALL.stagedKeys() / Cf.data().length; i++) {
      driver.put("a" + i, "staged");
    }
  }

  private static void merge(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    driver.split("m");
    begin(run, driver);
    driver.put("a", "before");
    driver.merge("a", "z");
    overwriteAndDrain(driver);
  }

  private static void addReplica(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 2);
    begin(run, driver);
    driver.addReplica("a", LAST_STORE);
  }

  /** The neighbouring region stays, and must keep its data. */
  private static void removeReplica(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    driver.split("m");
    begin(run, driver);
    driver.removeReplica("a", LAST_STORE);
  }

  /** The new peer replaces the old one on the same store. */
  private static void replaceReplica(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    begin(run, driver);
    driver.removeReplica("a", LAST_STORE);
    driver.delete("a");
    driver.addReplica("a", LAST_STORE);
  }

  private static void snapshot(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    lagUntilSnapshot(run, driver, () -> {});
  }

  private static void snapshotAfterMissedSplit(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    lagUntilSnapshot(run, driver, () -> driver.split("m"));
  }

  private static void snapshotAfterMissedMerge(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    driver.split("m");
    lagUntilSnapshot(run, driver, () -> driver.merge("a", "z"));
  }

  /** An ingest that is replayed after a crash must not undo the write that followed it. */
  private static void ingest(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    begin(run, driver);
    driver.ingest("a", "ingested");
    driver.ingest("z", "ingested");
    driver.put("z", "overwritten");
  }

  private static void flashback(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    begin(run, driver);
    driver.setFlashback("a", 100);
    SimCluster cluster = run.cluster();
    long id = driver.region("a").orElseThrow().getId();
    run.retryUntil(
        "every replica is in flashback",
        () ->
            IntStream.range(0, cluster.size())
                .mapToObj(store -> LocalRecords.regionState(cluster.engine(store), id))
                .allMatch(state -> state.getRegion().getFlashbackStartTs() == 100),
        () -> {});
    driver.setFlashback("a", 0);
    driver.put("a", "after");
  }

  private static void logTruncation(CrashRun run, ClusterDriver driver) {
    setUp(run, driver, 3);
    SimCluster cluster = run.cluster();
    long id = driver.region("a").orElseThrow().getId();
    long last = cluster.log(0).lastIndex(id);
    for (int i = 0; i < 8; i++) {
      driver.put("k" + i, "logged");
    }
    run.begin();
    run.retryUntil(
        "every log is truncated",
        () ->
            IntStream.range(0, cluster.size()).allMatch(i -> cluster.log(i).firstIndex(id) > last),
        () -> driver.put("a", "again"));
  }

  /** Creates three stores, and one region with data and {@code replicas} replicas. */
  private static void setUp(CrashRun run, ClusterDriver driver, int replicas) {
    for (int store = 0; store <= LAST_STORE; store++) {
      run.addStore();
    }
    driver.put("a", "first");
    driver.put("z", "last");
    for (int store = 1; store < replicas; store++) {
      driver.addReplica("a", store);
    }
  }

  private static void begin(CrashRun run, ClusterDriver driver) {
    new Convergence(run, driver).await();
    run.begin();
  }

  /**
   * Partitions the last store while {@code event} runs, and until it is so far behind that it needs
   * a snapshot.
   */
  private static void lagUntilSnapshot(CrashRun run, ClusterDriver driver, Runnable event) {
    new Convergence(run, driver).await();
    SimCluster cluster = run.cluster();
    for (int store = 0; store < LAST_STORE; store++) {
      cluster.network().cutBoth(cluster.storeId(store), cluster.storeId(LAST_STORE));
    }
    event.run();
    driver.delete("a");
    long id = driver.region("z").orElseThrow().getId();
    long missed = cluster.log(0).lastIndex(id);
    for (int i = 0; i < 40; i++) {
      driver.put("z", "missed " + i);
    }
    run.retryUntil(
        "the missed entries are truncated",
        () ->
            IntStream.range(0, LAST_STORE)
                .allMatch(store -> cluster.log(store).firstIndex(id) > missed),
        () -> {});
    cluster.network().heal();
    run.begin();
  }
}
