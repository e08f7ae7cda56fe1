package io.rutile.store;

import static io.rutile.store.ReplicationTest.isolate;
import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.ReplicationTest.replicate;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimPd;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** A simulated cluster for tests of store liveness. Store 0 leads at first. */
abstract class LivenessScenario {
  static final long SECOND = SimClient.SECOND;
  static final long MILLI = SECOND / 1000;
  static final long FAILOVER_NANOS = 1_500 * MILLI;
  static final RaftstoreConfig DEFAULTS = RaftstoreConfig.defaults();

  enum Fault {
    CRASH,
    QUICK_RESTART,
    PAUSE,
    PARTITION,
    INBOUND_CUT,
    OUTBOUND_CUT,
    UNFIT
  }

  @TempDir Path directory;
  SimCluster cluster;
  SimClient client;
  SimCluster.UpperLayer upperLayer = SimCluster.UpperLayer.NONE;

  void start(int stores, RaftstoreConfig config) {
    cluster = new SimCluster(41, stores, 0, config, directory, (_, _) -> upperLayer, SimPd::new);
    client = new SimClient(cluster);
    client.put("a", "1");
    replicate(cluster, "a");
    cluster.runNanos(3 * SECOND);
    assertThat(leader()).isZero();
  }

  @AfterEach
  void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  void injectFault(Fault fault) {
    switch (fault) {
      case CRASH -> cluster.crash(0);
      case QUICK_RESTART -> restart(0, DEFAULTS);
      case PAUSE -> cluster.pause(0);
      case PARTITION -> isolate(cluster, 0);
      case INBOUND_CUT ->
          forEachOtherStore(i -> cluster.network().cut(cluster.storeId(i), cluster.storeId(0)));
      case OUTBOUND_CUT ->
          forEachOtherStore(i -> cluster.network().cut(cluster.storeId(0), cluster.storeId(i)));
      case UNFIT -> cluster.store(0).liveness().setUnfit(true);
    }
  }

  void startAndHibernate() {
    start(3, DEFAULTS);
    await(() -> hibernates(0) && hibernates(1) && hibernates(2), 5 * SECOND);
  }

  void pauseFirstStores(int stores, long nanos) {
    IntStream.range(0, stores).forEach(cluster::pause);
    long end = cluster.clock().monotonicNanos() + nanos;
    while (cluster.clock().monotonicNanos() < end) {
      cluster.step(end);
    }
    IntStream.range(0, stores).forEach(cluster::resume);
  }

  /** Pauses a store, then gives it a second to recover. */
  void stall(int store, long nanos) {
    cluster.pause(store);
    cluster.runNanos(nanos);
    cluster.resume(store);
    cluster.runNanos(SECOND);
  }

  /** Runs until PD sees a later term, and checks that the old lease has ended by then. */
  long nanosToNextLeader() {
    long startNanos = cluster.clock().monotonicNanos();
    long term = term();
    await(() -> term() > term, 30 * SECOND);
    assertThat(leader() != 0 && cluster.hasLease(0, region())).isFalse();
    return cluster.clock().monotonicNanos() - startNanos;
  }

  /** Checks that a write succeeds at the first attempt. */
  void assertWritable() {
    CompletableFuture<?> write = client.tryPut("w", "1");
    await(write::isDone, 100 * MILLI);
    assertThat(write).isCompleted();
  }

  void assertStableLeader(long term) {
    cluster.runNanos(30 * SECOND);
    assertThat(client.get("a")).isEqualTo("1");
    assertThat(sumOfTerms(0)).isEqualTo(term);
    assertThat(leaderCount(0)).isOne();
  }

  void restart(int store, RaftstoreConfig config) {
    cluster.crash(store);
    cluster.configure(store, config);
    cluster.start(store);
  }

  void forEachOtherStore(IntConsumer action) {
    IntStream.range(1, cluster.size()).forEach(action);
  }

  void await(BooleanSupplier condition, long nanos) {
    assertThat(cluster.runUntil(condition, nanos)).isTrue();
  }

  long region() {
    return locate(cluster, "a").getRegion().getId();
  }

  long term() {
    return locate(cluster, "a").getTerm();
  }

  int leader() {
    return cluster.indexOf(locate(cluster, "a").getLeader().getStoreId());
  }

  long leaderCount(int store) {
    return cluster.store(store).regions().stream().filter(RegionStatus::isLeader).count();
  }

  long sumOfTerms(int store) {
    return cluster.store(store).regions().stream().mapToLong(RegionStatus::term).sum();
  }

  boolean hibernates(int store) {
    return cluster.store(store).regions().stream().allMatch(RegionStatus::hibernating);
  }
}
