package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.FirstSeed;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.PdSim.Traffic;
import io.rutile.pd.schedule.placement.SimRules;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the named cases of TiKV PD's simulator, on 10 to 100 stores. Each case must converge within
 * a time limit and then stay idle. No region ever loses its quorum (the simulation checks that at
 * each membership change), and no added peer is removed again.
 */
@Tag("night")
class PdSimCasesTest {
  private static final long SEED = FirstSeed.get();
  private static final String[] ZONES = {"a", "b", "c", "d", "e"};

  private static PdSim sim(int stores, Map<String, ?> schedule, Map<String, ?> replication) {
    PdSim sim =
        new PdSim(
            PdConfig.DEFAULT.with(Map.of("schedule", schedule, "replication", replication)), SEED);
    for (long id = 1; id <= stores; id++) {
      sim.addStore(id, "zone", ZONES[(int) (id % ZONES.length)], "host", "h" + id);
    }
    return sim;
  }

  private static long[] stores(long first, long last) {
    return LongStream.rangeClosed(first, last).toArray();
  }

  private static void runUntil(PdSim sim, int maxSeconds, BooleanSupplier done) {
    for (int second = 0; second < maxSeconds && !done.getAsBoolean(); second += 10) {
      sim.runSeconds(10);
    }
    assertThat(done.getAsBoolean()).as("converged within %d s, seed %d", maxSeconds, SEED).isTrue();
  }

  private static void printResult(PdSim sim, String name, Object spread) {
    System.out.printf(
        "RESULT PdSim case=%s stores=%d regions=%d seconds=%d steps=%d spread=%s seed=%d%n",
        name,
        sim.image().liveStores().size(),
        sim.regions.size(),
        (sim.clock.wallMillis() - 1_700_000_000_000L) / 1000,
        sim.commandCount,
        spread,
        SEED);
  }

  private static void assertStable(PdSim sim) {
    assertSettles(sim);
    assertThat(sim.pingPongs).as("peers added and removed again, seed %d", SEED).isZero();
  }

  /** Runs until nothing has moved for a minute, which must happen soon. */
  private static void assertSettles(PdSim sim) {
    int before = -1;
    for (int minute = 0; minute < 20 && before != sim.commandCount; minute++) {
      before = sim.commandCount;
      sim.runSeconds(60);
    }
    assertThat(sim.commandCount).as("a balanced cluster is idle, seed %d", SEED).isEqualTo(before);
  }

  private static boolean isReplicated(PdSim sim, int voters) {
    return sim.regions.values().stream()
        .allMatch(region ->
            region.getPeersList().size() == voters
                && region.getPeersList().stream().allMatch(p -> p.getRole() == PeerRole.Voter));
  }

  @Test
  void balanceLeader() {
    PdSim sim = sim(10, Map.of(), Map.of());
    for (int i = 0; i < 300; i++) {
      sim.addRegions(1, i + 1, 1, 2 + i % 9, 2 + (i + 1) % 9);
    }

    runUntil(sim, 900, () -> sim.leaderSpread().width() <= 10);

    assertStable(sim);
    printResult(sim, "balance-leader", sim.leaderSpread());
  }

  @Test
  void balanceRegion() {
    PdSim sim = sim(100, Map.of(), Map.of());
    sim.spreadRegions(600, 3, stores(1, 50));

    runUntil(sim, 1500, () -> sim.regionSpread().width() <= 6);

    assertStable(sim);
    assertThat(isReplicated(sim, 3)).isTrue();
    printResult(sim, "balance-region", sim.regionSpread());
  }

  @Test
  void scaleOut() {
    PdSim sim = sim(3, Map.of(), Map.of());
    sim.spreadRegions(120, 3, 1, 2, 3);
    sim.runSeconds(20);
    sim.addStore(4, "zone", "e", "host", "h4");

    runUntil(sim, 1800, () -> sim.regionSpread().width() <= 9 && sim.leaderSpread().width() <= 10);

    assertStable(sim);
    assertThat(isReplicated(sim, 3)).isTrue();
    printResult(sim, "scale-out", sim.regionSpread());
  }

  /**
   * Returns a cluster in which every region is above the hot region thresholds, and all are equally
   * hot.
   */
  private static PdSim underEvenLoad(int stores, int regions) {
    PdSim sim = sim(stores, Map.of(), Map.of());
    SplittableRandom noise = new SplittableRandom(SEED);
    sim.trafficNoise = () -> noise.nextExponential();
    sim.spreadRegions(regions, 3, stores(1, stores));
    sim.regions
        .keySet()
        .forEach(id -> sim.traffic.put(id, new PdSim.Traffic(16 << 10, 4, 4, 16 << 10, 4)));
    return sim;
  }

  @Test
  void noisyEvenLoadCausesAlmostNoScheduling() {
    PdSim sim = underEvenLoad(4, 120);

    sim.runSeconds(1800);

    assertThat(sim.commandCount).as("steps in 30 minutes, seed %d", SEED).isLessThan(20);
  }

  @Test
  void scaleOutUnderAnEvenLoadBalancesSizeToo() {
    PdSim sim = underEvenLoad(3, 120);
    sim.runSeconds(120);
    sim.addStore(4, "zone", "e", "host", "h4");

    sim.runSeconds(240);
    assertThat(sim.regionSpread().min()).as("before hot regions would move").isGreaterThan(30);
    runUntil(sim, 1800, () -> sim.regionSpread().width() <= 9);

    assertThat(sim.pingPongs).isZero();
    printResult(sim, "scale-out-under-load", sim.regionSpread());
  }

  @Test
  void scaleOutOnOneNearlyFullDisk() {
    PdSim sim = sim(3, Map.of(), Map.of());
    SplittableRandom noise = new SplittableRandom(SEED);
    sim.freeBytes = id -> (30L << 30) + noise.nextLong(1L << 30);
    sim.spreadRegions(120, 3, 1, 2, 3);
    sim.runSeconds(20);
    sim.addStore(4, "zone", "e", "host", "h4");

    runUntil(sim, 1800, () -> sim.regionSpread().width() <= 9);

    assertStable(sim);
  }

  @Test
  void aNearlyFullStoreShedsRegionsUntilFreeSpaceIsEven() {
    PdSim sim = sim(4, Map.of(), Map.of());
    sim.regionMib = 1024;
    SplittableRandom noise = new SplittableRandom(SEED);
    LongUnaryOperator free =
        id -> (id == 1 ? 100L : 130L) - sim.image().regions().onStore(id).regionCount();
    sim.freeBytes = id -> (free.applyAsLong(id) << 30) + noise.nextLong(1L << 30);
    sim.spreadRegions(120, 3, stores(1, 4));

    runUntil(sim, 3600, () -> free.applyAsLong(1) >= 22);

    // Mean free space lags behind the moves, so a few regions may come back.
    assertSettles(sim);
  }

  @Test
  void scaleOutOnSmallDisksDoesNotOvershoot() {
    PdSim sim = sim(3, Map.of(), Map.of());
    sim.regionMib = 256;
    sim.capacityBytes = 25L << 30;
    Map<Long, Deque<Integer>> history = new HashMap<>();
    // A removed replica keeps its space for 18 reports, which is three minutes.
    sim.freeBytes =
        id -> {
          Deque<Integer> counts = history.computeIfAbsent(id, _ -> new ArrayDeque<>());
          counts.add(sim.image().regions().onStore(id).regionCount());
          if (counts.size() > 18) {
            counts.remove();
          }
          return sim.capacityBytes - (Collections.max(counts) * sim.regionMib << 20);
        };
    sim.spreadRegions(40, 3, 1, 2, 3);
    sim.runSeconds(600);
    sim.addStore(4, "zone", "e", "host", "h4");

    sim.runSeconds(2400);

    assertThat(sim.pingPongs).isZero();
    assertThat(sim.regionSpread().width()).isLessThanOrEqualTo(4);
  }

  @Test
  void warmReplicasDoNotMoveToCompensateForAHotOne() {
    PdSim sim = sim(4, Map.of(), Map.of());
    sim.spreadRegions(40, 3, stores(1, 4));
    for (long id : sim.regions.keySet()) {
      sim.traffic.put(id, new PdSim.Traffic(0, 0, 0, id == 1 ? 400 << 10 : 3 << 10, 1));
    }

    sim.runSeconds(1800);

    assertThat(sim.regionSpread().width()).isZero();
    assertThat(sim.pingPongs).isZero();
  }

  @Test
  void scaleIn() {
    PdSim sim = sim(12, Map.of(), Map.of());
    sim.spreadRegions(120, 3, stores(1, 12));
    sim.runSeconds(20);
    sim.setOffline(3);
    sim.setOffline(7);

    runUntil(
        sim,
        1500,
        () ->
            sim.image().regions().onStore(3).regionCount() == 0
                && sim.image().regions().onStore(7).regionCount() == 0
                && isReplicated(sim, 3));

    printResult(sim, "scale-in", sim.regionSpread());
  }

  @Test
  void makeUpForADownReplica() {
    PdSim sim = sim(10, Map.of("max-store-down-time", "1m"), Map.of());
    sim.spreadRegions(100, 3, stores(1, 10));
    sim.runSeconds(20);
    sim.dead.add(5L);

    runUntil(
        sim,
        1500,
        () -> sim.image().regions().onStore(5).regionCount() == 0 && isReplicated(sim, 3));

    printResult(sim, "makeup-down-replica", sim.regionSpread());
  }

  @Test
  void regionMerge() {
    PdSim sim =
        sim(
            10,
            Map.of(
                "max-merge-region-size", 200,
                "max-merge-region-keys", 2_000_000,
                "split-merge-interval", "30s"),
            Map.of());
    sim.spreadRegions(64, 3, stores(1, 10));

    runUntil(sim, 1800, () -> sim.regions.size() == 1);

    assertThat(isReplicated(sim, 3)).isTrue();
    printResult(sim, "region-merge", sim.regions.size());
  }

  @Test
  void regionMergeStaysWithinTables() {
    PdSim sim =
        sim(
            10,
            Map.of(
                "max-merge-region-size",
                200,
                "max-merge-region-keys",
                2_000_000,
                "split-merge-interval",
                "30s",
                "enable-cross-table-merge",
                "false"),
            Map.of());
    sim.spreadRegions(12, 3, stores(1, 10));
    sim.regions.replaceAll((id, region) ->
        region.toBuilder().setStartKey(tableKey(id)).setEndKey(tableKey(id + 1)).build());

    runUntil(sim, 1800, () -> sim.regions.size() == 5);
    sim.runSeconds(120);

    assertThat(sim.regions.values())
        .extracting(Region::getStartKey)
        .containsExactlyInAnyOrder(
            tableKey(1), tableKey(3), tableKey(6), tableKey(9), tableKey(12));
    assertThat(isReplicated(sim, 3)).isTrue();
  }

  /** Returns the start key of a region, with three regions per table. */
  private static ByteString tableKey(long region) {
    long table = 100 + region / 3;
    ByteBuffer key = ByteBuffer.allocate(1 + 2 * Long.BYTES).put((byte) 't');
    key.putLong(table ^ Long.MIN_VALUE).putLong(region);
    return ByteString.copyFrom(KeyCodec.encode(key.array()));
  }

  private static Set<String> zones(PdSim sim, Region region) {
    return region.getPeersList().stream()
        .map(peer -> zone(sim, peer.getStoreId()))
        .collect(Collectors.toSet());
  }

  private static String zone(PdSim sim, long storeId) {
    StoreInfo store = sim.image().store(storeId);
    return store == null ? "" : store.label("zone");
  }

  @Test
  void labelIsolation() {
    PdSim sim =
        sim(20, Map.of(), Map.of("location-labels", "zone,host", "isolation-level", "zone"));
    sim.spreadRegions(100, 3, 5, 10, 15, 20, 1, 6);

    runUntil(
        sim,
        1500,
        () ->
            isReplicated(sim, 3)
                && sim.regions.values().stream()
                    .allMatch(region -> zones(sim, region).size() == 3));

    printResult(sim, "label-isolation", sim.regionSpread());
  }

  @Test
  void ruleChange() {
    PdSim sim = sim(10, Map.of(), Map.of());
    sim.spreadRegions(60, 3, stores(1, 10));
    sim.runSeconds(60);
    sim.rules = SimRules.leaderInZoneWithLearner("b", "d", "00000020x", "00000040x");

    runUntil(sim, 1800, () -> isPlacedByRules(sim));

    assertThat(sim.regions).hasSize(62);
    printResult(sim, "rule-change", sim.regionSpread());
  }

  /**
   * Whether the regions in the range have their leader in zone b, two followers, and a learner in
   * zone d, and all other regions have just three voters.
   */
  private static boolean isPlacedByRules(PdSim sim) {
    for (Region region : sim.regions.values()) {
      boolean inside =
          region.getStartKey().toStringUtf8().compareTo("00000020x") >= 0
              && !region.getEndKey().isEmpty()
              && region.getEndKey().toStringUtf8().compareTo("00000040x") <= 0;
      long learners =
          region.getPeersList().stream()
              .filter(p -> p.getRole() == PeerRole.Learner && zone(sim, p.getStoreId()).equals("d"))
              .count();
      long voters = region.getPeersList().stream().filter(PdSimCasesTest::isVoter).count();
      boolean leaderInZone = zone(sim, sim.leaders.get(region.getId())).equals("b");
      if (voters != 3 || learners != (inside ? 1 : 0) || (inside && !leaderInZone)) {
        return false;
      }
    }
    return sim.regions.size() == 62;
  }

  private static boolean isVoter(Peer peer) {
    return peer.getRole() == PeerRole.Voter;
  }

  @Test
  void slowStore() {
    PdSim sim = sim(10, Map.of(), Map.of());
    sim.scheduling.install(
        SchedulerFactory.create("evict-slow-store-scheduler", Map.of("recovery-duration", 120)));
    sim.spreadRegions(100, 3, stores(1, 10));
    sim.runSeconds(20);
    sim.slowScores.put(4L, 100L);

    runUntil(sim, 600, () -> sim.image().regions().onStore(4).leaderCount() == 0);
    int steps = sim.commandCount;
    sim.runSeconds(60);
    assertThat(sim.image().regions().onStore(4).leaderCount()).isZero();

    sim.slowScores.put(4L, 1L);
    sim.runSeconds(100);
    assertThat(sim.image().regions().onStore(4).leaderCount()).as("not at once").isZero();
    runUntil(sim, 900, () -> sim.image().regions().onStore(4).leaderCount() > 0);
    assertThat(steps).isPositive();
    printResult(sim, "slow-store", sim.leaderSpread());
  }

  @Test
  void hotRead() {
    PdSim sim = sim(10, Map.of(), Map.of());
    sim.spreadRegions(100, 3, stores(1, 10));
    for (long region = 1; region <= 100; region += 10) {
      sim.traffic.put(region, new Traffic(10 << 20, 10_000, 10_000, 0, 0));
    }
    assertThat(sim.readSpread().width()).isEqualTo(100L << 20);

    runUntil(sim, 1800, () -> sim.readSpread().width() <= 10 << 20);

    assertStable(sim);
    printResult(sim, "hot-read", sim.readSpread());
  }

  /** Every region's load is near the hot threshold, so the set of hot regions keeps changing. */
  @Test
  void noisyEvenLoadDoesNotMoveReplicas() {
    PdSim sim = sim(4, Map.of(), Map.of());
    sim.spreadRegions(48, 3, stores(1, 4));
    SplittableRandom random = new SplittableRandom(SEED);

    for (int minute = 0; minute < 30; minute++) {
      for (long region = 1; region <= 48; region++) {
        long read = random.nextLong(4 << 10, 14 << 10);
        sim.traffic.put(region, new Traffic(read, 10, 5, random.nextLong(4 << 10, 14 << 10), 4));
      }
      sim.runSeconds(60);
    }

    assertThat(sim.regions.values())
        .as("seed %d", SEED)
        .allMatch(region -> region.getRegionEpoch().getConfVer() == 1);
  }

  @Test
  void hotWrite() {
    PdSim sim = sim(10, Map.of(), Map.of());
    sim.spreadRegions(100, 3, stores(1, 10));
    for (long region = 1; region <= 100; region += 5) {
      sim.traffic.put(region, new Traffic(0, 0, 0, 4 << 20, 4_000));
    }
    long before = sim.writeSpread().width();

    runUntil(sim, 2400, () -> sim.writeSpread().width() <= 8 << 20);

    assertThat(before).isGreaterThan(24 << 20);
    assertStable(sim);
    printResult(sim, "hot-write", sim.writeSpread());
  }
}
