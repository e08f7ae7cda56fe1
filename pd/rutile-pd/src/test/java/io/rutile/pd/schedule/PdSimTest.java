package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.placement.RuleRole;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.pd.schedule.placement.SimRules;
import io.rutile.pd.schedule.scatter.RegionScatterer;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.OperatorStatus;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the checkers and basic schedulers on small clusters. */
class PdSimTest {
  private static final long SEED = FirstSeed.get();

  private static PdConfig config(Map<String, ?> changes) {
    return PdConfig.DEFAULT.with(changes);
  }

  private static void assertFullyReplicated(PdSim sim, int replicas) {
    for (Region region : sim.regions.values()) {
      assertThat(region.getPeersList())
          .as("seed " + SEED + ", " + region)
          .hasSize(replicas)
          .allMatch(peer -> peer.getRole() == PeerRole.Voter);
      assertThat(region.getPeersList().stream().map(Peer::getStoreId).collect(Collectors.toSet()))
          .hasSize(replicas);
    }
  }

  @Test
  void singleStoreClusterIsNotScheduled() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    sim.addStore(1);
    sim.addRegions(3, 1, 1);

    sim.runSeconds(60);

    assertThat(sim.commandCount).isZero();
    assertFullyReplicated(sim, 1);
  }

  @Test
  void makesUpReplicasWhenStoresJoin() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    sim.addStore(1);
    sim.addRegions(10, 1, 1);
    sim.runSeconds(5);
    sim.addStore(2);
    sim.addStore(3);

    sim.runSeconds(120);

    assertFullyReplicated(sim, 3);
  }

  @Test
  void replacesTheReplicasOfADeadStore() {
    PdSim sim = new PdSim(config(Map.of("schedule", Map.of("max-store-down-time", "1m"))), SEED);
    for (long id = 1; id <= 4; id++) {
      sim.addStore(id);
    }
    sim.addRegions(20, 1, 1, 2, 3);
    sim.runSeconds(5);
    sim.dead.add(2L);

    sim.runSeconds(400);

    assertFullyReplicated(sim, 3);
    assertThat(sim.image().regions().onStore(2).regionCount()).isZero();
  }

  @Test
  void replacesAPeerWhoseFilesAreCorrupt() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.addRegions(2, 1, 1, 2, 3);
    sim.runSeconds(5);
    long corruptPeerId = sim.regions.get(1L).getPeers(0).getId();
    sim.corruptPeers.put(corruptPeerId, 1L);

    sim.runSeconds(120);

    assertFullyReplicated(sim, 3);
    assertThat(sim.regions.get(1L).getPeersList()).noneMatch(peer -> peer.getId() == corruptPeerId);
  }

  @Test
  void removesACorruptLearnerThatAnOperatorWaitsFor() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.addRegions(1, 1, 1, 2);
    for (int second = 0; second < 60 && sim.regions.get(1L).getPeersCount() < 3; second++) {
      sim.runSeconds(1);
    }
    var learner = sim.regions.get(1L).getPeers(2);
    assertThat(learner.getRole()).isEqualTo(PeerRole.Learner);
    sim.corruptPeers.put(learner.getId(), 1L);

    sim.runSeconds(60);

    assertFullyReplicated(sim, 3);
    assertThat(sim.regions.get(1L).getPeersList())
        .noneMatch(peer -> peer.getId() == learner.getId());
  }

  @Test
  void keepsCorruptPeerUntilAMajorityIsIntact() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.addRegions(2, 1, 1, 2, 3);
    var peers = sim.regions.get(1L).getPeersList();
    sim.corruptPeers.put(peers.get(0).getId(), 1L);
    sim.corruptPeers.put(peers.get(1).getId(), 1L);

    sim.runSeconds(120);
    assertThat(sim.regions.get(1L).getPeersList()).isEqualTo(peers);

    sim.corruptPeers.remove(peers.get(1).getId());
    sim.runSeconds(120);
    assertFullyReplicated(sim, 3);
    assertThat(sim.regions.get(1L).getPeersList()).doesNotContain(peers.get(0));
  }

  @Test
  void drainsAnOfflineStore() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    for (long id = 1; id <= 4; id++) {
      sim.addStore(id);
    }
    sim.addRegions(20, 1, 1, 2, 3);
    sim.runSeconds(5);
    sim.setOffline(1);

    sim.runSeconds(400);

    assertFullyReplicated(sim, 3);
    assertThat(sim.image().regions().onStore(1).regionCount()).isZero();
  }

  @Test
  void balancesRegionsOntoANewStoreWithoutPingPong() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.addRegions(60, 1, 1, 2, 3);
    sim.runSeconds(5);
    sim.addStore(4);

    sim.runSeconds(400);

    assertThat(sim.regionSpread().width()).isLessThanOrEqualTo(6);
    assertFullyReplicated(sim, 3);
    int before = sim.commandCount;
    sim.runSeconds(60);
    assertThat(sim.commandCount).as("a balanced cluster is idle").isEqualTo(before);
  }

  @Test
  void leaderBalancingSettles() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.addRegions(60, 1, 1, 2, 3);

    sim.runSeconds(300);

    assertThat(sim.leaderSpread().width()).isLessThanOrEqualTo(10);
    int before = sim.commandCount;
    sim.runSeconds(60);
    assertThat(sim.commandCount).as("a balanced cluster is idle").isEqualTo(before);
  }

  @Test
  void keepsReplicasInDifferentZones() {
    PdSim sim =
        new PdSim(config(Map.of("replication", Map.of("location-labels", "zone,host"))), SEED);
    sim.addStore(1, "zone", "a", "host", "1");
    sim.addStore(2, "zone", "a", "host", "2");
    sim.addStore(3, "zone", "b", "host", "3");
    sim.addStore(4, "zone", "c", "host", "4");
    sim.addRegions(10, 1, 1, 2, 3);

    sim.runSeconds(300);

    for (Region region : sim.regions.values()) {
      assertThat(
              region.getPeersList().stream()
                  .map(peer -> sim.image().store(peer.getStoreId()).label("zone"))
                  .collect(Collectors.toSet()))
          .hasSize(3);
    }
  }

  @Test
  void mergesSmallRegionsAfterTheSplitMergeInterval() {
    PdSim sim =
        new PdSim(
            config(
                Map.of(
                    "schedule",
                    Map.of(
                        "max-merge-region-size", 200,
                        "max-merge-region-keys", 2_000_000,
                        "split-merge-interval", "1m"))),
            SEED);
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.addRegions(8, 1, 1, 2, 3);
    sim.runSeconds(30);
    assertThat(sim.regions).hasSize(8);

    sim.runSeconds(400);

    assertThat(sim.regions.size()).isEqualTo(1);
    assertFullyReplicated(sim, 3);
  }

  @Test
  void mergesRegionsOfDroppedTableWithoutRejectedMerges() {
    PdSim sim =
        new PdSim(
            config(
                Map.of(
                    "schedule",
                    Map.of("max-merge-region-size", 200, "split-merge-interval", "1s"))),
            SEED);
    sim.regionMib = 0;
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.addRegions(200, 1, 1, 2, 3);

    sim.runSeconds(180);

    assertThat(sim.regions).hasSize(1);
    assertThat(sim.rejectedMerges).isZero();
    assertThat(sim.scheduling.operators().all()).isEmpty();
    assertThat(sim.scheduling.operators().ended())
        .filteredOn(operator -> operator.kind() == OperatorKind.MERGE)
        .isNotEmpty()
        .allMatch(operator -> operator.status() == OperatorStatus.SUCCESS);
  }

  @Test
  void mergesRegionsWhosePeersAreOnTheSameStoresInOtherRoles() {
    PdSim sim =
        new PdSim(
            config(
                Map.of(
                    "schedule",
                    Map.of(
                        "max-merge-region-size", 200,
                        "max-merge-region-keys", 2_000_000,
                        "split-merge-interval", "1s"))),
            SEED);
    sim.rules = SimRules.votersAndOneInZone(2, RuleRole.LEARNER, "a");
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id, "zone", "a");
    }
    sim.addRegions(2, 1, 1, 2, 3);
    sim.regions.replaceAll((id, region) -> {
      Region.Builder changed = region.toBuilder();
      changed.getPeersBuilder(id == 1 ? 1 : 2).setRole(PeerRole.Learner);
      return changed.build();
    });

    sim.runSeconds(120);

    assertThat(sim.regions).hasSize(1);
  }

  private static PdSim simInThreeZones(RuleSet rules, long... stores) {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    sim.rules = rules;
    sim.addStore(1, "zone", "a");
    sim.addStore(2, "zone", "b");
    sim.addStore(3, "zone", "c");
    sim.addRegions(1, 1, stores);
    sim.runSeconds(120);
    return sim;
  }

  @Test
  void demotesAVoterWhereARuleRequiresALearner() {
    PdSim sim = simInThreeZones(SimRules.votersAndOneInZone(2, RuleRole.LEARNER, "c"), 3, 1, 2);

    assertThat(sim.regions.get(1L).getPeersList())
        .hasSize(3)
        .allMatch(peer -> (peer.getRole() == PeerRole.Learner) == (peer.getStoreId() == 3));
  }

  @Test
  void movesAPeerAwayFromTheOnlyStoreThatServesAnotherRule() {
    PdSim sim = simInThreeZones(SimRules.votersAndOneInZone(2, RuleRole.VOTER, "c"), 1, 3);

    assertFullyReplicated(sim, 3);
  }

  @Test
  void scatteringWaitsOnlyBrieflyForAStoreThatLags() {
    PdSim sim = new PdSim(config(Map.of("schedule", Map.of("region-schedule-limit", 0))), SEED);
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.heartbeatSeconds = 1;
    UnaryOperator<RegionHeartbeatRequest> lag =
        report -> report.toBuilder().addPendingPeers(report.getRegion().getPeers(2)).build();
    sim.heartbeatFilter = report -> Optional.of(lag.apply(report));
    sim.addRegions(3, 1, 1, 2, 3);
    sim.runSeconds(3);
    assertThat(scatter(sim, 1)).matches(RegionScatterer::isTransient);

    sim.runSeconds(15);
    assertThat(scatter(sim, 1)).endsWith("is not healthy");
    assertThat(scatter(sim, 2)).endsWith("is not healthy");

    sim.heartbeatFilter = Optional::of;
    sim.runSeconds(3);
    assertThat(scatter(sim, 1)).isNull();
    sim.heartbeatFilter = report -> Optional.of(lag.apply(report));
    sim.runSeconds(3);
    assertThat(scatter(sim, 3)).matches(RegionScatterer::isTransient);
  }

  @Test
  void scatterChoosesOnlyLeadersThatTheRulesAllow() {
    PdSim sim = new PdSim(config(Map.of("schedule", Map.of("region-schedule-limit", 0))), SEED);
    sim.rules = SimRules.leaderInZoneWithLearner("a", "c", "", "");
    sim.addStore(1, "zone", "a");
    for (long id = 2; id <= 5; id++) {
      sim.addStore(id, "zone", "b");
    }
    sim.addStore(6, "zone", "c");
    sim.addRegions(2, 1, 1, 2, 3);
    sim.runSeconds(60);

    assertThat(scatter(sim, 1)).isNull();
    assertThat(scatter(sim, 2)).isNull();
    sim.runSeconds(30);

    assertThat(sim.regions.get(2L).getPeersList())
        .extracting(Peer::getStoreId)
        .containsExactlyInAnyOrder(1L, 4L, 5L, 6L);
    assertThat(sim.leaders).containsEntry(2L, 1L);
  }

  @Test
  void scatterDoesNotReplaceAReplicaRepair() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, SEED);
    for (long id = 1; id <= 4; id++) {
      sim.addStore(id);
    }
    sim.addRegions(1, 1, 1, 2);
    for (int i = 0; i < 60 && sim.scheduling.operators().operator(1) == null; i++) {
      sim.runSeconds(1);
    }
    Operator repair = sim.scheduling.operators().operator(1);

    for (int i = 0; i < 2; i++) { // The second scatter would move the peers to unpicked stores.
      assertThat(scatter(sim, 1)).isEqualTo("region 1 is running " + repair.description());
    }
    assertThat(repair.isRunning()).isTrue();
  }

  private static @Nullable String scatter(PdSim sim, long regionId) {
    return sim.scheduling.scatter(sim.image(), regionId, "g", false);
  }

  @Test
  void scattersAGroupOverAllStores() {
    PdSim sim = new PdSim(config(Map.of("schedule", Map.of("region-schedule-limit", 0))), SEED);
    for (long id = 1; id <= 6; id++) {
      sim.addStore(id);
    }
    sim.addRegions(12, 1, 1, 2, 3);
    sim.runSeconds(3);
    Set<Long> unscattered =
        LongStream.rangeClosed(1, 12).boxed().collect(Collectors.toCollection(TreeSet::new));
    for (int i = 0; i < 30 && !unscattered.isEmpty(); i++) {
      unscattered.removeIf(id -> {
        String error = sim.scheduling.scatter(sim.image(), id, "g", false);
        assertThat(error).isIn(null, "store limit exceeded");
        return error == null;
      });
      sim.runSeconds(4);
    }
    assertThat(unscattered).as("regions for which stores had no room within two minutes").isEmpty();

    sim.runSeconds(30);

    assertFullyReplicated(sim, 3);
    assertThat(sim.regionSpread().width()).isLessThanOrEqualTo(2);
    assertThat(sim.leaderSpread().width()).isLessThanOrEqualTo(2);
  }
}
