package io.rutile.bench.pd;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.text.Texts;
import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.cluster.ClusterLoop;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.NoRegionStorage;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.heartbeat.HeartbeatStreams;
import io.rutile.pd.schedule.SchedulingCoordinator;
import io.rutile.pd.schedule.operator.OperatorController;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.QueryStats;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.proto.pdpb.TimeInterval;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Benchmarks PD's cluster loop with the heartbeats of many regions: the heap used by the region
 * map, heartbeat throughput, key lookups, range scans, and the duration of a round of checkers and
 * schedulers. Prints {@code RESULT RegionScale ...} lines.
 *
 * <p>{@code java -Xmx3g -cp 'rutile-cli/target/rutile/lib/*' io.rutile.bench.pd.RegionScale
 * 1000000}
 */
public final class RegionScale {
  private static final int STORES = 30;
  private static final int BATCH = 1024;
  private static final int SCAN_LIMIT = 1000;
  private static final long GIB = 1L << 30;

  private final int regions;
  private final SteppedClock clock = new SteppedClock();
  private final ClusterLoop loop;
  private final SchedulingCoordinator scheduling;

  private RegionScale(int regions) {
    this.regions = regions;
    loop = new ClusterLoop(clock, PdConfig.DEFAULT, new HeartbeatStreams(1), new NoRegionStorage());
    RuleSet rules = RuleSet.ofConfig(PdConfig.DEFAULT.replication());
    scheduling =
        new SchedulingCoordinator(
            new OperatorController(
                (region, command) -> {}, new OperatorJournal(new MetricRegistry())),
            new AtomicLong(1L << 40)::incrementAndGet,
            new SplittableRandom(1),
            () -> rules,
            () -> RegionLabels.EMPTY,
            clock.monotonicNanos());
    SchedulerFactory.DEFAULTS.forEach(
        name -> scheduling.install(SchedulerFactory.create(name, Map.of())));
    loop.setCoordinator(scheduling);
  }

  /**
   * @param arguments the number of regions
   */
  public static void main(String[] arguments) {
    int regions = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1_000_000;
    RegionScale benchmark = new RegionScale(regions);
    benchmark.addStores();
    long before = usedHeap();
    double initialRate = benchmark.measureHeartbeats(1);
    long heap = usedHeap() - before;
    double steadyRate = benchmark.measureHeartbeats(2);
    System.out.printf(
        Locale.ROOT,
        "RESULT RegionScale regions=%d heap_mib=%d first_reports_per_s=%.0f reports_per_s=%.0f%n",
        regions,
        heap >> 20,
        initialRate,
        steadyRate);
    benchmark.measureLookups();
    benchmark.measureScans();
    benchmark.measureScheduling();
  }

  private static long usedHeap() {
    for (int i = 0; i < 3; i++) {
      System.gc();
    }
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  private void addStores() {
    long now = clock.monotonicNanos();
    for (long id = 1; id <= STORES; id++) {
      Store store =
          Store.newBuilder().setId(id).setAddress("store-" + id).setVersion("8.5.0").build();
      loop.offer(new ClusterCommand.StorePut(StoreInfo.of(store, now, now)));
      loop.offer(
          new ClusterCommand.StoreReport(
              StoreStats.newBuilder()
                  .setStoreId(id)
                  .setCapacity(100_000 * GIB)
                  .setAvailable(90_000 * GIB)
                  .build(),
              now));
    }
    loop.runOnce();
  }

  private static ByteString key(long region) {
    return ByteString.copyFromUtf8(Texts.format("t%018d_r", region));
  }

  private RegionHeartbeatRequest heartbeat(long id, int round) {
    Region.Builder region =
        Region.newBuilder()
            .setId(id)
            .setStartKey(id == 1 ? ByteString.EMPTY : key(id))
            .setEndKey(id == regions ? ByteString.EMPTY : key(id + 1))
            .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(5).setVersion(9));
    for (int i = 0; i < 3; i++) {
      region.addPeers(
          Peer.newBuilder().setId(id * 10 + i).setStoreId(1 + (id * 7 + i * 11L) % STORES));
    }
    return RegionHeartbeatRequest.newBuilder()
        .setRegion(region)
        .setLeader(region.getPeers(0))
        .setTerm(6)
        .setApproximateSize(90L << 20)
        .setApproximateKeys(900_000 + round)
        .setBytesWritten(id % 1000)
        .setKeysWritten(id % 10)
        .setQueryStats(QueryStats.newBuilder().setPut(id % 10))
        .setInterval(TimeInterval.newBuilder().setStartTimestamp(0).setEndTimestamp(60))
        .build();
  }

  /** Returns the heartbeats processed per second, excluding the time to build them. */
  private double measureHeartbeats(int round) {
    long nanos = 0;
    for (long id = 1; id <= regions; id += BATCH) {
      for (long i = id; i < Math.min(id + BATCH, regions + 1L); i++) {
        loop.offer(new ClusterCommand.RegionReport(heartbeat(i, round), command -> true, () -> {}));
      }
      long start = System.nanoTime();
      loop.runOnce();
      nanos += System.nanoTime() - start;
    }
    return regions / (nanos / 1e9);
  }

  private void measureLookups() {
    RegionTree tree = loop.image().regions().tree();
    SplittableRandom random = new SplittableRandom(1);
    byte[][] keys = new byte[1 << 16][];
    Arrays.setAll(keys, i -> key(1 + random.nextLong(regions)).toByteArray());
    long found = 0;
    long start = 0;
    for (int round = 0; round < 6; round++) {
      start = System.nanoTime();
      for (byte[] key : keys) {
        found += tree.find(key) == null ? 0 : 1;
      }
    }
    double nanos = (double) (System.nanoTime() - start) / keys.length;
    System.out.printf(Locale.ROOT, "RESULT RegionScale lookup_ns=%.0f found=%d%n", nanos, found);
  }

  private void measureScans() {
    RegionTree tree = loop.image().regions().tree();
    SplittableRandom random = new SplittableRandom(2);
    long start = 0;
    int scans = 200;
    for (int round = 0; round < 5; round++) {
      start = System.nanoTime();
      for (int i = 0; i < scans; i++) {
        tree.scan(key(1 + random.nextLong(regions)).toByteArray(), new byte[0], SCAN_LIMIT);
      }
    }
    double micros = (System.nanoTime() - start) / 1e3 / scans;
    System.out.printf(
        Locale.ROOT, "RESULT RegionScale scan_regions=%d scan_us=%.0f%n", SCAN_LIMIT, micros);
  }

  /** Times scheduling rounds on a new leader, and again once the JIT has compiled them. */
  private void measureScheduling() {
    measureScheduling("first", 500);
    measureScheduling("later", 5000);
  }

  private void measureScheduling(String label, int rounds) {
    long[] nanos = new long[rounds];
    for (int i = 0; i < rounds; i++) {
      clock.millis += 10;
      long start = System.nanoTime();
      loop.runOnce();
      nanos[i] = System.nanoTime() - start;
    }
    Arrays.sort(nanos);
    System.out.printf(
        Locale.ROOT,
        "RESULT RegionScale %s_decisions_ms p50=%.3f p99=%.3f max=%.3f operators=%d%n",
        label,
        nanos[rounds / 2] / 1e6,
        nanos[rounds * 99 / 100] / 1e6,
        nanos[rounds - 1] / 1e6,
        scheduling.operators().all().size());
  }

  /** A clock that advances only between scheduling rounds, however long a round takes. */
  private static final class SteppedClock implements Clock {
    long millis = 1_700_000_000_000L;

    @Override
    public long wallMillis() {
      return millis;
    }

    @Override
    public long monotonicNanos() {
      return millis * 1_000_000;
    }
  }
}
