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
  private static final int LAST = 2;

  @SuppressWarnings("ImmutableEnumChecker") // references to static methods
  private final BiConsumer<CrashRun, Operator> script;

  Operation(BiConsumer<CrashRun, Operator> script) {
    this.script = script;
  }

  void perform(CrashRun run, Operator operator) {
    script.accept(run, operator);
  }

  private static void bootstrap(CrashRun run, Operator operator) {
    run.begin();
    setUp(run, operator, 1);
  }

  private static void split(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    begin(run, operator);
    operator.put("a", "before");
    operator.split("m");
    overwriteAndDrain(operator);
  }

  /**
   * Overwrites key "a", which has moved to another staging lane, and fills the new lane so that it
   * drains before the old one.
   */
  private static void overwriteAndDrain(Operator operator) {
    operator.put("a", "after");
    for (int i = 0; i < IndexOptions.SMALL.stagedKeys() / Cf.data().length; i++) {
      operator.put("a" + i, "staged");
    }
  }

  private static void merge(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    operator.split("m");
    begin(run, operator);
    operator.put("a", "before");
    operator.merge("a", "z");
    overwriteAndDrain(operator);
  }

  private static void addReplica(CrashRun run, Operator operator) {
    setUp(run, operator, 2);
    begin(run, operator);
    operator.addReplica("a", LAST);
  }

  /** The neighbouring region stays, and must keep its data. */
  private static void removeReplica(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    operator.split("m");
    begin(run, operator);
    operator.removeReplica("a", LAST);
  }

  /** The new peer replaces the old one on the same store. */
  private static void replaceReplica(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    begin(run, operator);
    operator.removeReplica("a", LAST);
    operator.delete("a");
    operator.addReplica("a", LAST);
  }

  private static void snapshot(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    miss(run, operator, () -> {});
  }

  private static void snapshotAfterMissedSplit(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    miss(run, operator, () -> operator.split("m"));
  }

  private static void snapshotAfterMissedMerge(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    operator.split("m");
    miss(run, operator, () -> operator.merge("a", "z"));
  }

  /** An ingest that is replayed after a crash must not undo the write that followed it. */
  private static void ingest(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    begin(run, operator);
    operator.ingest("a", "ingested");
    operator.ingest("z", "ingested");
    operator.put("z", "overwritten");
  }

  private static void flashback(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    begin(run, operator);
    operator.setFlashback("a", 100);
    SimCluster cluster = run.cluster();
    long id = operator.region("a").orElseThrow().getId();
    run.retryUntil(
        "every replica is in flashback",
        () ->
            IntStream.range(0, cluster.size())
                .mapToObj(store -> LocalRecords.regionState(cluster.engine(store), id))
                .allMatch(state -> state.getRegion().getFlashbackStartTs() == 100),
        () -> {});
    operator.setFlashback("a", 0);
    operator.put("a", "after");
  }

  private static void logTruncation(CrashRun run, Operator operator) {
    setUp(run, operator, 3);
    SimCluster cluster = run.cluster();
    long id = operator.region("a").orElseThrow().getId();
    long last = cluster.log(0).lastIndex(id);
    for (int i = 0; i < 8; i++) {
      operator.put("k" + i, "logged");
    }
    run.begin();
    run.retryUntil(
        "every log is truncated",
        () ->
            IntStream.range(0, cluster.size()).allMatch(i -> cluster.log(i).firstIndex(id) > last),
        () -> operator.put("a", "again"));
  }

  /** Creates three stores, and one region with data and {@code replicas} replicas. */
  private static void setUp(CrashRun run, Operator operator, int replicas) {
    for (int store = 0; store <= LAST; store++) {
      run.addStore();
    }
    operator.put("a", "first");
    operator.put("z", "last");
    for (int store = 1; store < replicas; store++) {
      operator.addReplica("a", store);
    }
  }

  private static void begin(CrashRun run, Operator operator) {
    new Convergence(run, operator).await();
    run.begin();
  }

  /**
   * Partitions the last store while {@code event} runs, and until it is so far behind that it needs
   * a snapshot.
   */
  private static void miss(CrashRun run, Operator operator, Runnable event) {
    new Convergence(run, operator).await();
    SimCluster cluster = run.cluster();
    for (int store = 0; store < LAST; store++) {
      cluster.network().cutBoth(cluster.storeId(store), cluster.storeId(LAST));
    }
    event.run();
    operator.delete("a");
    long id = operator.region("z").orElseThrow().getId();
    long missed = cluster.log(0).lastIndex(id);
    for (int i = 0; i < 40; i++) {
      operator.put("z", "missed " + i);
    }
    run.retryUntil(
        "the missed entries are truncated",
        () ->
            IntStream.range(0, LAST).allMatch(store -> cluster.log(store).firstIndex(id) > missed),
        () -> {});
    cluster.network().heal();
    run.begin();
  }
}
