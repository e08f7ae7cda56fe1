package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.checker.CheckerKind;
import io.rutile.pd.schedule.schedulers.KeyRanges;
import io.rutile.pd.schedule.schedulers.Scheduler;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that no operator, including a merge, moves peers or leaders to a store that is being
 * drained.
 */
class StoreStatesTest {
  private static final String EVICT = "evict-leader-scheduler";

  private final PdSim sim = mergingSim(30);

  /** Returns a cluster of mergeable regions, each on three of the stores 1 to 5. */
  private static PdSim mergingSim(long regionMib) {
    Map<String, ?> schedule = Map.of("max-merge-region-size", 200, "split-merge-interval", "20s");
    PdSim sim = new PdSim(PdConfig.DEFAULT.with(Map.of("schedule", schedule)), 7);
    SchedulerFactory.DEFAULTS.forEach(sim.scheduling::uninstall);
    sim.regionMib = regionMib;
    for (long id = 1; id <= 5; id++) {
      sim.addStore(id);
    }
    for (int region = 1; region <= 24; region++) {
      sim.addRegions(1, region, 2, 3, region % 2 == 0 ? 4 : 5);
    }
    return sim;
  }

  @Test
  void noPeerMovesToAnOfflineStore() {
    sim.runSeconds(10);
    sim.setOffline(4);
    int before = 12;
    for (int second = 0; second < 120; second++) {
      sim.runSeconds(1);
      int now = sim.image().regions().onStore(4).regionCount();
      assertThat(now).isLessThanOrEqualTo(before);
      before = now;
    }
    assertThat(before).isZero();
    assertThat(sim.regions.size()).isLessThan(24);
  }

  /** This holds even for a merge that an administrator requests. */
  @Test
  void noOperatorAddsAPeerToAnOfflineStore() {
    sim.scheduling.pause(CheckerKind.RULE, 3600);
    sim.setOffline(4);
    sim.runSeconds(10);

    assertThat(AdminOperators.start(sim.scheduling, sim.image(), new AdminOperators.Merge(23, 24)))
        .isEqualTo("cannot move the source's peers to the target's stores");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMoveToADeadStoreStopsBlockingARepairOnceTheStoreIsRemoved(boolean placementRules) {
    Map<String, ?> replication = Map.of("enable-placement-rules", placementRules);
    PdSim sim = new PdSim(PdConfig.DEFAULT.with(Map.of("replication", replication)), 7);
    SchedulerFactory.DEFAULTS.forEach(sim.scheduling::uninstall);
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.scheduling.pause(placementRules ? CheckerKind.RULE : CheckerKind.REPLICA, 5);
    sim.addRegions(1, 1, 1, 2);
    sim.runSeconds(2);
    sim.dead.add(3L);
    var move = new AdminOperators.TransferPeer(1, 2, 3);
    assertThat(AdminOperators.start(sim.scheduling, sim.image(), move)).isNull();
    sim.runSeconds(10);
    assertThat(sim.image().regions().onStore(3).pending().size()).isOne();

    sim.addStore(4);
    sim.setOffline(3);
    sim.runSeconds(60);

    assertThat(Objects.requireNonNull(sim.image().regions().region(1)).peers())
        .allMatch(peer -> peer.getRole() == PeerRole.Voter)
        .extracting(Peer::getStoreId)
        .containsExactlyInAnyOrder(1L, 2L, 4L);
  }

  @Test
  void noLeaderMovesToAnEvictedStore() {
    Map<String, Object> settings = SchedulerFactory.withStore(Map.of(), 2, KeyRanges.ALL);
    sim.scheduling.install(SchedulerFactory.create(EVICT, settings));
    sim.runSeconds(15);
    assertThat(sim.leaders).doesNotContainValue(2L).containsValue(3L);
    sim.setOffline(3);
    for (int second = 0; second < 120; second++) {
      sim.runSeconds(1);
      assertThat(sim.leaders).doesNotContainValue(2L);
    }
    assertThat(sim.leaders).doesNotContainValue(3L);
  }

  @Test
  void noLeaderMovesToAnOfflineStore() {
    assertNoLeaderMovesToStore3(fault -> fault.setOffline(3));
  }

  @Test
  void noLeaderMovesToASilentStore() {
    assertNoLeaderMovesToStore3(fault -> {
      fault.reportsDownPeers = false;
      fault.dead.add(3L);
      fault.runSeconds((int) (StoreInfo.DISCONNECT_NANOS / 1_000_000_000L));
    });
  }

  @Test
  void noLeaderMovesToABusyStore() {
    assertNoLeaderMovesToStore3(fault -> fault.busy.add(3L));
  }

  @Test
  void noLeaderMovesToASlowStore() {
    assertNoLeaderMovesToStore3(fault -> fault.slowScores.put(3L, 100L));
  }

  @Test
  void noLeaderMovesToAStoppingStore() {
    assertNoLeaderMovesToStore3(fault -> fault.stopping.add(3L));
  }

  /**
   * Takes store 2 offline. Store 3 has no leaders, so without the fault it would be the first to
   * get them.
   */
  private static void assertNoLeaderMovesToStore3(Consumer<PdSim> fault) {
    PdSim sim = mergingSim(200);
    sim.store(3).reportsConstraints = false; // TiKV reports no constraints.
    sim.runSeconds(1);
    fault.accept(sim);
    sim.runSeconds(10);
    sim.setOffline(2);
    sim.runSeconds(30);
    assertThat(sim.leaderTransferTargets).doesNotContain(3L);
    assertThat(sim.leaders).containsValue(4L).containsValue(5L);
  }

  /** The next PD leader keeps evicting the store that was found to be slow. */
  @Test
  void slowStoreEvictionSurvivesPdLeaderChange() {
    String name = "evict-slow-store-scheduler";
    sim.scheduling.install(SchedulerFactory.create(name, Map.of()));
    sim.slowScores.put(3L, 100L);
    sim.runSeconds(30);
    Map<String, Object> changedSettings =
        Objects.requireNonNull(
            Objects.requireNonNull(sim.scheduling.run(name)).scheduler().changedSettings(0));

    Scheduler next = SchedulerFactory.create(name, changedSettings);

    assertThat(next.changedSettings(0)).isNull();
    assertThat(next.rejectsLeaders(Objects.requireNonNull(sim.image().store(3)))).isTrue();
    assertThat(next.rejectsLeaders(Objects.requireNonNull(sim.image().store(2)))).isFalse();
  }

  /** When PD finishes an interrupted joint state, it picks a leader on an eligible store. */
  @Test
  void leavingAJointStatePicksAnEligibleLeader() {
    Map<String, Object> settings = SchedulerFactory.withStore(Map.of(), 2, KeyRanges.ALL);
    sim.scheduling.install(SchedulerFactory.create(EVICT, settings));
    sim.regions.computeIfPresent(
        2L,
        (id, region) -> {
          Region.Builder joint = region.toBuilder();
          joint.getPeersBuilder(2).setRole(PeerRole.DemotingVoter);
          return joint.build();
        });
    sim.leaders.put(2L, 4L);

    sim.runSeconds(30);

    assertThat(sim.leaders.get(2L)).isNotIn(2L, 4L);
  }

  @Test
  void aHotNeighborIsNotMerged() {
    sim.heartbeatSeconds = 5; // The region must become hot before the first merge is due.
    sim.regions.keySet().removeIf(id -> id > 2);
    sim.leaders.keySet().removeIf(id -> id > 2);
    sim.traffic.put(2L, new PdSim.Traffic(0, 0, 0, 50 << 20, 50_000));

    sim.runSeconds(120);

    assertThat(sim.regions).hasSize(2);
  }

  @Test
  void regionsThatWouldSplitAgainAreNotMerged() {
    PdSim tooLarge = mergingSim(200);
    tooLarge.runSeconds(60);
    assertThat(tooLarge.regions).hasSize(24);

    PdSim fits = mergingSim(190);
    fits.runSeconds(60);
    assertThat(fits.regions.size()).isLessThan(24);
  }
}
