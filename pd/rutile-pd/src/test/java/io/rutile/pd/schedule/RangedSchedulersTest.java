package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.testing.FirstSeed;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.schedule.schedulers.BalanceRangeScheduler;
import io.rutile.pd.schedule.schedulers.KeyRanges;
import io.rutile.pd.schedule.schedulers.ScatterRangeScheduler;
import io.rutile.pd.schedule.schedulers.Scheduler;
import io.rutile.pd.schedule.schedulers.SchedulerException;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.OperatorStatus;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Schedulers that are limited to key ranges leave all other regions alone. */
class RangedSchedulersTest {
  private static final long SEED = FirstSeed.get();
  private static final int FIRST = 11;
  private static final int END = 21;

  private final PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);

  /** Adds the stores, and 30 regions on stores 1 to 3 with their leaders on store 1. */
  private void start(int stores) {
    SchedulerFactory.DEFAULTS.forEach(sim.scheduling::uninstall);
    for (long id = 1; id <= stores; id++) {
      sim.addStore(id);
    }
    sim.addRegions(30, 1, 1, 2, 3);
    sim.runSeconds(5);
  }

  private static byte[] key(int region) {
    return "%08d".formatted(region).getBytes(StandardCharsets.US_ASCII);
  }

  private static boolean isInside(long region) {
    return region >= FIRST && region < END;
  }

  private static KeyRanges range() {
    return KeyRanges.of(key(FIRST), key(END));
  }

  private Map<Long, Integer> leaders(boolean inside) {
    Map<Long, Integer> counts = new TreeMap<>();
    sim.leaders.forEach((region, store) -> {
      if (isInside(region) == inside) {
        counts.merge(store, 1, Integer::sum);
      }
    });
    return counts;
  }

  private Map<Long, Integer> peers(boolean inside) {
    Map<Long, Integer> counts = new TreeMap<>();
    sim.regions.forEach((id, region) -> {
      if (isInside(id) == inside) {
        for (Peer peer : region.getPeersList()) {
          counts.merge(peer.getStoreId(), 1, Integer::sum);
        }
      }
    });
    return counts;
  }

  @Test
  void oneRangeIsSpreadOverAllStores() {
    start(6);
    sim.scheduling.install(
        SchedulerFactory.create(
            ScatterRangeScheduler.name("t"), ScatterRangeScheduler.settings("t", range())));
    sim.runSeconds(900);
    assertThat(peers(true))
        .hasSize(6)
        .allSatisfy((store, count) -> assertThat(count).isBetween(4, 6));
    assertThat(leaders(true))
        .hasSize(6)
        .allSatisfy((store, count) -> assertThat(count).isBetween(1, 3));
    assertThat(peers(false)).containsOnlyKeys(1L, 2L, 3L);
    assertThat(leaders(false)).containsOnlyKeys(1L);
    assertThat(sim.pingPongs).isZero();
  }

  @Test
  void aRangeJobWaitsForTheStoreLimit() {
    start(4);
    sim.limitNewPeers(4, 2);
    runRangeJob("peer-scatter", 600);
    assertThat(peers(true).get(4L)).isGreaterThanOrEqualTo(7);
    assertThat(rangeJobs()).contains("finished");
  }

  @Test
  void aRangeJobWaitsForABusyStore() {
    start(3);
    sim.busy.add(3L);
    sim.runSeconds(10);
    runRangeJob("leader-scatter", 60);
    assertThat(rangeJobs()).contains("running");
  }

  @Test
  void aRangeJobFinishesIfAStoreMayNeverLead() {
    start(3);
    sim.scheduling.install(
        SchedulerFactory.create(
            "evict-leader-scheduler", SchedulerFactory.withStore(Map.of(), 3, KeyRanges.ALL)));
    runRangeJob("leader-scatter", 60);
    assertThat(leaders(true)).isEqualTo(Map.of(1L, 5, 2L, 5));
    assertThat(rangeJobs()).contains("finished");
  }

  /** Runs a job, and applies its state changes each second, as the scheduler table does. */
  private void runRangeJob(String rule, int seconds) {
    Map<String, Object> settings =
        BalanceRangeScheduler.withJob(
            Map.of(),
            Map.of("rule", rule, "engine", "tikv", "alias", "t"),
            range(),
            Instant.ofEpochMilli(sim.clock.wallMillis()));
    for (int second = 0; second < seconds; second++) {
      if (settings != null) {
        sim.scheduling.install(SchedulerFactory.create(BalanceRangeScheduler.NAME, settings));
      }
      sim.runSeconds(1);
      settings = rangeScheduler().changedSettings(sim.clock.wallMillis());
    }
  }

  private Scheduler rangeScheduler() {
    return Objects.requireNonNull(sim.scheduling.run(BalanceRangeScheduler.NAME)).scheduler();
  }

  private String rangeJobs() {
    return rangeScheduler().settings().toString();
  }

  @Test
  void evictionUsesItsBatchSize() {
    start(3);
    Map<String, Object> settings =
        SchedulerFactory.withStore(Map.of("batch", 10), 1, KeyRanges.ALL);
    Scheduler evict = SchedulerFactory.create("evict-leader-scheduler", settings);
    assertThat(evict.propose(sim.scheduling.planning(sim.image())).groups()).hasSizeBetween(4, 10);
  }

  @Test
  void leadersOfOneRangeAreEvicted() {
    start(3);
    sim.scheduling.install(
        SchedulerFactory.create(
            "evict-leader-scheduler", SchedulerFactory.withStore(Map.of(), 1, range())));
    sim.runSeconds(120);
    assertThat(leaders(true)).doesNotContainKey(1L);
    assertThat(leaders(false)).containsOnlyKeys(1L);
  }

  @Test
  void leadersOfOneRangeAreGranted() {
    start(3);
    sim.scheduling.install(
        SchedulerFactory.create(
            "grant-leader-scheduler", SchedulerFactory.withStore(Map.of(), 3, range())));
    sim.runSeconds(120);
    assertThat(leaders(true)).containsOnlyKeys(3L);
    assertThat(leaders(false)).containsOnlyKeys(1L);
  }

  @Test
  void leaderBalancingStaysWithinItsRange() {
    start(3);
    sim.scheduling.install(
        SchedulerFactory.create(
            "balance-leader-scheduler", SchedulerFactory.settingsForRanges(range())));
    sim.runSeconds(120);
    assertThat(leaders(true).keySet()).hasSizeGreaterThan(1);
    assertThat(leaders(false)).containsOnlyKeys(1L);
  }

  @Test
  void hotRegionsAreShuffled() {
    start(4);
    for (long id = 1; id <= 4; id++) {
      sim.traffic.put(id, new PdSim.Traffic(0, 0, 0, 4 << 20, 4000));
    }
    sim.scheduling.install(
        SchedulerFactory.create("shuffle-hot-region-scheduler", Map.of("limit", 2)));
    sim.runSeconds(200);
    assertThat(sim.scheduling.operators().ended())
        .as("seed %d", SEED)
        .isNotEmpty()
        .allMatch(operator -> operator.description().equals("shuffle-hot-region"))
        .allMatch(operator -> operator.regionId() <= 4)
        .anyMatch(operator -> operator.status() == OperatorStatus.SUCCESS);
  }

  @Test
  void hotRegionsMoveToTheGrantedStores() {
    start(5);
    for (long id = 1; id <= 4; id++) {
      sim.traffic.put(id, new PdSim.Traffic(0, 0, 0, 4 << 20, 4000));
    }
    sim.scheduling.install(
        SchedulerFactory.create(
            "grant-hot-region-scheduler", Map.of("store-id", "3,4,5", "store-leader-id", "5")));
    sim.runSeconds(400);
    sim.regions.forEach((id, region) -> {
      Set<Long> stores =
          region.getPeersList().stream().map(Peer::getStoreId).collect(Collectors.toSet());
      assertThat(stores)
          .as("region %d, seed %d", id, SEED)
          .isEqualTo(id <= 4 ? Set.of(3L, 4L, 5L) : Set.of(1L, 2L, 3L));
      assertThat(sim.leaders.get(id)).isEqualTo(id <= 4 ? 5L : 1L);
    });
    assertThat(sim.pingPongs).isZero();
  }

  @Test
  void balancingLeavesGrantedHotRegionsAlone() {
    sim.ticksPerSecond = 2;
    sim.scheduling.uninstall("balance-hot-region-scheduler");
    for (long id = 1; id <= 4; id++) {
      sim.addStore(id);
    }
    sim.addRegions(24, 1, 1, 2, 3);
    sim.regions.keySet().forEach(id -> sim.traffic.put(id, new PdSim.Traffic(0, 0, 0, 8192, 80)));
    sim.scheduling.install(
        SchedulerFactory.create(
            "grant-hot-region-scheduler", Map.of("store-id", "1,2,3", "store-leader-id", "1")));
    sim.runSeconds(300);
    int settled = sim.commandCount;
    sim.runSeconds(120);
    assertThat(sim.commandCount - settled).as("commands, seed %d", SEED).isZero();
    assertThat(sim.leaders.values()).containsOnly(1L);
    assertThat(sim.store(4).regionCount).isZero();
  }

  @Test
  void grantHotRegionRejectsInvalidStores() {
    assertThatThrownBy(() ->
            SchedulerFactory.create(
                "grant-hot-region-scheduler", Map.of("store-id", "3,4", "store-leader-id", "5")))
        .isInstanceOf(SchedulerException.class)
        .hasMessageContaining("store-leader-id must be one of store-id");
    assertThatThrownBy(() ->
            SchedulerFactory.create(
                "grant-hot-region-scheduler", Map.of("store-id", "3;4", "store-leader-id", "3")))
        .isInstanceOf(SchedulerException.class)
        .hasMessageContaining("comma-separated store IDs");
  }

  @Test
  void keyRangesPreserveTheirBounds() {
    assertThat(KeyRanges.of(Bytes.EMPTY, Bytes.EMPTY)).isEqualTo(KeyRanges.ALL);
    assertThat(range().toJson())
        .containsExactly(
            Map.of("start-key", Bytes.hex(key(FIRST)), "end-key", Bytes.hex(key(END))));
  }
}
