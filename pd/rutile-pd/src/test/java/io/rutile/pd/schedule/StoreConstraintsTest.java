package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.testing.FirstSeed;
import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.schedule.StallDetector.Work;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.schedulers.KeyRanges;
import io.rutile.pd.schedule.schedulers.ScatterRangeScheduler;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.TimeInterval;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that PD schedules according to the constraints that stores report, falls back when a store
 * rejects a command, and reports stalls.
 */
class StoreConstraintsTest {
  private static final long MIB = 1 << 20;

  private PdSim sim;

  private void start(int stores, Map<String, ?> schedule, Map<String, ?> replication) {
    sim =
        new PdSim(
            PdConfig.DEFAULT.with(Map.of("schedule", schedule, "replication", replication)),
            FirstSeed.get());
    sim.ticksPerSecond = 2;
    SchedulerFactory.DEFAULTS.forEach(sim.scheduling::uninstall);
    LongStream.rangeClosed(1, stores).forEach(sim::addStore);
  }

  private void start(int stores) {
    start(stores, Map.of(), Map.of());
  }

  private void evict(long store) {
    sim.scheduling.install(
        SchedulerFactory.create(
            "evict-leader-scheduler", SchedulerFactory.withStore(Map.of(), store, KeyRanges.ALL)));
  }

  private int leaders(long store) {
    return Collections.frequency(sim.leaders.values(), store);
  }

  @Test
  void evictedLeadersGoToTheStoresWithTheFewest() {
    start(3);
    sim.spreadRegions(30, 3, 1, 2, 3);
    evict(3);
    sim.runSeconds(20);
    assertThat(List.of(leaders(1), leaders(2))).allMatch(count -> count >= 14 && count <= 16);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void evictionAvoidsAnAlmostFullStore(boolean reportsConstraints) {
    start(3);
    sim.store(1).reportsConstraints = reportsConstraints;
    sim.freeBytes = id -> (id == 1 ? 4L : 900L) << 30;
    sim.addRegions(15, 1, 3, 1, 2);
    evict(3);
    sim.runSeconds(30);
    assertThat(leaders(2)).isEqualTo(15);
    assertThat(sim.commandCount == 15).as("no command was rejected").isEqualTo(reportsConstraints);
  }

  @Test
  void anEvictionThatNoStoreAcceptsIsReportedUntilOneDoes() {
    start(3);
    sim.freeBytes = _ -> 4L << 30;
    sim.addRegions(2, 1, 3, 1, 2);
    evict(3);
    sim.runSeconds(240);
    assertStalled(Work.EVICTION, "store 1 cannot lead: store is almost full");
    sim.freeBytes = _ -> 900L << 30;
    sim.runSeconds(40);
    assertThat(sim.scheduling.stalls()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void singleReplicaMovesToAStoreThatAcceptsLeaders(boolean placementRules) {
    start(3, Map.of(), Map.of("max-replicas", 1, "enable-placement-rules", placementRules));
    sim.addRegions(4, 1, 1);
    sim.addRegions(4, 5, 3);
    evict(2);
    sim.setOffline(1);
    sim.runSeconds(40);
    assertThat(leaders(3)).isEqualTo(8);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void removalBlockedByLowSpaceReportsTheReason(boolean placementRules) {
    start(4, Map.of(), Map.of("enable-placement-rules", placementRules));
    sim.freeBytes = id -> (id == 4 ? 7L : 900L) << 30;
    sim.addRegions(2, 1, 1, 2, 3);
    sim.setOffline(3);
    sim.runSeconds(240);
    assertStalled(Work.REMOVAL, "store 4 cannot take the replica: store is low on space");
  }

  private void assertStalled(Work work, String reason) {
    assertThat(sim.scheduling.stalls())
        .singleElement()
        .satisfies(stall -> {
          assertThat(stall.work()).isEqualTo(work);
          assertThat(stall.reason()).contains(reason);
        });
  }

  /**
   * Counts the replicas that leave an offline store in a minute. The ten receivers report no
   * bandwidth, so each takes 15 replicas a minute.
   */
  private int replicasRemovedInAMinute(boolean down, Double limit) {
    start(13);
    LongStream.rangeClosed(1, 13).forEach(id -> sim.store(id).reportsConstraints = false);
    sim.regionMib = 30;
    sim.addRegions(200, 1, 1, 2, 3);
    sim.update(3, store -> store.withSettings(store.settings().withLimits(null, limit)));
    sim.runSeconds(2);
    if (down) {
      sim.dead.add(3L);
    }
    sim.setOffline(3);
    sim.runSeconds(60);
    return 200 - sim.store(3).regionCount;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlyAnExplicitLimitSlowsARemoval(boolean down) {
    assertThat(replicasRemovedInAMinute(down, null)).isBetween(120, 150);
    assertThat(replicasRemovedInAMinute(down, 15.0)).isBetween(12, 15);
  }

  @Test
  void smallRegionsMergeOnlyUpToTheStoresSplitSize() {
    start(3, Map.of("split-merge-interval", "5s"), Map.of());
    for (long id = 1; id <= 3; id++) {
      sim.store(id).config =
          ConfigRecords.with(
              sim.store(id).config,
              Map.of(
                  "coprocessor.region-split-size", "8MB", "coprocessor.region-max-size", "12MB"));
    }
    sim.addRegions(16, 1, 1, 2, 3);
    sim.regions.keySet().forEach(id -> sim.replicas.resize(id, 4 * MIB - 1));
    sim.runSeconds(120);
    assertThat(sim.regions.size()).isBetween(6, 8);
    assertThat(sim.splits).isZero();
  }

  /**
   * The first report of a TiKV or Rutile 0.4 leader covers all the time since its start, or since
   * 1970.
   */
  @ParameterizedTest
  @ValueSource(ints = {500, 1_700_000_000})
  void anOldStoresFirstReportDoesNotDiluteTheLoad(int seconds) {
    start(3);
    sim.addRegions(1, 1, 1, 2, 3);
    sim.traffic.put(1L, new PdSim.Traffic(0, 0, 0, MIB, 1000));
    sim.runSeconds(60);
    Region region = sim.regions.get(1L);
    long now = sim.clock.wallMillis() / 1000;
    sim.send(
        RegionHeartbeatRequest.newBuilder()
            .setRegion(region)
            .setLeader(region.getPeers(1))
            .setTerm(7)
            .setInterval(
                TimeInterval.newBuilder().setStartTimestamp(now - seconds).setEndTimestamp(now))
            .build());
    sim.loop.runOnce();
    assertThat(sim.scheduling.hot().hotPeerLoad(HotKind.WRITE, 2, true).bytes()).isEqualTo(MIB);
    assertThat(sim.scheduling.hot().hotPeerLoad(HotKind.WRITE, 1, true).bytes()).isZero();
  }

  @Test
  void noSchedulingAfterFailoverWhileOneStoreIsSlowToReportRegions() {
    sim = new PdSim(PdConfig.DEFAULT, FirstSeed.get());
    sim.ticksPerSecond = 2;
    sim.scheduling.install(
        SchedulerFactory.create(
            ScatterRangeScheduler.name("t"), ScatterRangeScheduler.settings("t", KeyRanges.ALL)));
    LongStream.rangeClosed(1, 10).forEach(sim::addStore);
    sim.spreadRegions(200, 3, LongStream.rangeClosed(1, 10).toArray());
    sim.runSeconds(5);
    sim.failOver();
    LongStream.rangeClosed(1, 10).forEach(id -> sim.store(id).connectsAtSecond = id == 1 ? 45 : 5);
    sim.runSeconds(25);
    // The store's own heartbeat overtakes those of its regions.
    sim.loop.offer(
        new ClusterCommand.StoreReport(sim.store(1).stats(), sim.clock.wallMillis() * 1_000_000L));
    sim.runSeconds(35);
    assertThat(sim.commandCount).isZero();
  }
}
