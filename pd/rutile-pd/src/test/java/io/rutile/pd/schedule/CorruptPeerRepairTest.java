package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.schedule.checker.CheckerKind;
import io.rutile.pd.schedule.placement.RuleRole;
import io.rutile.pd.schedule.placement.SimRules;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the repair of corrupt peers, with a second fault or a spare store. Stores 1 to 3 hold three
 * regions.
 */
class CorruptPeerRepairTest {
  private PdSim sim;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void oneSpareStoreRepairsTwoStoresWithoutReducingVoterCount(boolean rules) {
    start(4, rules);
    markCorrupt(1, 1, 2, 3);
    markCorrupt(2, 1, 2, 3);
    for (int second = 0; second < 180; second++) {
      sim.runSeconds(1);
      assertThat(sim.regions.values()).allMatch(region -> voters(region) >= 3);
    }
    assertRepaired();
  }

  @Test
  void removalWaitsUntilAllCorruptPeersOfTheStoreAreRemovable() {
    start(3, true);
    var before = Map.copyOf(sim.regions);
    markCorrupt(1, 3);
    markCorrupt(2, 1, 2, 3);
    sim.runSeconds(120);
    assertThat(sim.regions).isEqualTo(before);

    assertThat(forceRemoval(2)).isNull();
    sim.runSeconds(120);
    assertRepaired();
  }

  @Test
  void aForcedRemovalNeedsAQuorumAndAnIntactReplica() {
    start(3, true);
    var before = Map.copyOf(sim.regions);
    markCorrupt(1, 3);
    markCorrupt(2, 1, 2, 3);
    sim.runSeconds(20);
    assertThat(forceRemoval(3)).contains("no corrupt replicas");
    assertThat(forceRemoval(9)).contains("not found");

    sim.stopping.add(1L);
    sim.runSeconds(20);
    assertThat(forceRemoval(2)).contains("nothing was removed");

    sim.stopping.clear();
    sim.dead.add(1L);
    sim.runSeconds(30);
    assertThat(forceRemoval(2)).contains("nothing was removed");

    sim.dead.clear();
    markCorrupt(3, 3);
    sim.runSeconds(20);
    assertThat(forceRemoval(2)).contains("nothing was removed", "region 3");
    assertThat(sim.regions).isEqualTo(before);
  }

  @Test
  void aDemotedPeerIsKeptWhenAnotherTurnsOutToBeCorrupt() {
    start(3, true);
    List<Peer> before = beginRemoval();

    markCorrupt(3, 1);
    sim.reportStore(3);
    sim.runSeconds(120);

    assertThat(sim.regions.get(1L).getPeersList()).isEqualTo(before);
  }

  @Test
  void aRemovalStopsWhenThePeerIsReadableAgain() {
    start(3, true);
    List<Peer> before = beginRemoval();

    sim.corruptPeers.clear();
    sim.reportStore(2);
    sim.runSeconds(120);

    assertThat(sim.regions.get(1L).getPeersList()).isEqualTo(before);
  }

  @Test
  void aForcedRemovalStopsWhenThePeerIsReadableAgain() {
    start(3, true);
    var before = Map.copyOf(sim.regions);
    sim.scheduling.pause(CheckerKind.RULE, 3600);
    markCorrupt(1, 1);
    sim.reportStore(1);
    sim.loop.runOnce();
    assertThat(forceRemoval(1)).as("begins with a leader transfer").isNull();

    sim.corruptPeers.clear();
    sim.reportStore(1);
    sim.runSeconds(120);

    assertThat(sim.regions).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aNewLearnerIsKeptWhileItsStoreStillReportsTheRemovedPeer(boolean rules) {
    start(3, rules);
    replacePeerWhileStoreKeepsOldReplica();
    assertThat(sim.pingPongs).isZero();

    sim.staleCorruptRegions.clear();
    sim.runSeconds(30);
    assertRepaired();
  }

  @Test
  void newLearnerIsRemovedFromRebuildingStore() {
    start(3, true);
    replacePeerWhileStoreKeepsOldReplica();
    sim.rebuilding.add(2L);
    sim.runSeconds(20);
    assertThat(sim.regions.get(1L).getPeersCount()).isEqualTo(2);
  }

  @Test
  void replicasAreKeptWhileAnotherStoreIsStopping() {
    start(3, true);
    sim.stopping.add(3L);
    sim.runSeconds(20);
    corruptStore2AndAssertPeersKept();
  }

  @Test
  void staleCorruptionReportsDoNotDelayScheduling() {
    sim = new PdSim(PdConfig.DEFAULT, FirstSeed.get());
    for (long id = 1; id <= 4; id++) {
      sim.addStore(id, "zone", "a");
    }
    sim.addRegions(3, 1, 1, 3);
    sim.regionCounts.put(2L, 3);
    sim.staleCorruptRegions.put(2L, List.of(1L, 2L, 3L));
    sim.runSeconds(60);
    assertThat(sim.regions.values()).allMatch(region -> region.getPeersCount() >= 3);
  }

  @Test
  void aRepairReplacesAManualMerge() {
    start(3, true);
    sim.mergesStall = true;
    assertThat(AdminOperators.start(sim.scheduling, sim.image(), new AdminOperators.Merge(1, 2)))
        .isNull();

    markCorrupt(2, 1, 2);
    sim.runSeconds(120);
    assertRepaired();
  }

  @Test
  void aScaleInKeepsAnIntactReplicaWhileMostOthersAreCorrupt() {
    start(4, true);
    sim.setOffline(3);
    for (int second = 0; second < 60 && sim.regions.get(1L).getPeersCount() < 4; second++) {
      sim.runSeconds(1);
    }
    assertThat(sim.regions.get(1L).getPeersCount()).isEqualTo(4);
    markCorrupt(1, 1);
    markCorrupt(2, 1);
    for (int second = 0; second < 120; second++) {
      sim.reportStore(1);
      sim.reportStore(2);
      sim.runSeconds(1);
      assertThat(sim.regions.get(1L).getPeersList())
          .filteredOn(peer -> !sim.corruptPeers.containsKey(peer.getId()))
          .hasSizeGreaterThanOrEqualTo(2);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStoreThatIsLowOnSpaceKeepsItsReplicasUntilItHasRoom(boolean rules) {
    start(3, rules);
    sim.freeBytes = id -> id == 2 ? 1L << 30 : sim.capacityBytes;
    corruptStore2AndAssertPeersKept();

    sim.freeBytes = _ -> sim.capacityBytes;
    sim.runSeconds(120);
    assertRepaired();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void replicasAreKeptWhileARemainingVoterIsLowOnSpace(boolean rules) {
    start(3, rules);
    sim.freeBytes = id -> id == 3 ? 1L << 30 : sim.capacityBytes;
    sim.reportStore(3);
    corruptStore2AndAssertPeersKept();

    sim.freeBytes = _ -> sim.capacityBytes;
    sim.runSeconds(120);
    assertRepaired();
  }

  @Test
  void rebuildingStoresPeersAreRemovedEvenIfAVoterIsLowOnSpace() {
    start(3, true);
    sim.freeBytes = id -> id == 3 ? 1L << 30 : sim.capacityBytes;
    sim.reportStore(3);
    sim.rebuilding.add(2L);
    markCorrupt(2, 1, 2, 3);
    sim.runSeconds(120);
    assertThat(sim.regions.values()).allMatch(region -> region.getPeersCount() == 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void replicasAreKeptWhileTheCheckerIsPaused(boolean rules) {
    start(3, rules);
    CheckerKind checker = rules ? CheckerKind.RULE : CheckerKind.REPLICA;
    sim.scheduling.pause(checker, 3600);
    corruptStore2AndAssertPeersKept();

    sim.scheduling.pause(checker, 0);
    sim.runSeconds(120);
    assertRepaired();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void corruptPeersAreKeptIfNoReplacementCanBeScheduled(boolean rules) {
    start(3, rules, Map.of("replica-schedule-limit", 0), Map.of());
    corruptStore2AndAssertPeersKept();

    start(3, rules, Map.of("enable-make-up-replica", false), Map.of());
    corruptStore2AndAssertPeersKept();

    start(3, rules, Map.of(), Map.of("location-labels", "zone", "isolation-level", "zone"));
    corruptStore2AndAssertPeersKept();

    start(3, rules);
    sim.setOffline(2);
    corruptStore2AndAssertPeersKept();
  }

  /**
   * If the corrupt peer is removed, another peer takes over its rule, so the second rule is the one
   * left short of a peer.
   */
  @Test
  void withOverlappingRulesCorruptPeerIsKeptUntilReplaceable() {
    start(3, true);
    sim.rules = SimRules.votersAndOneInZone(2, RuleRole.VOTER, "a");
    sim.freeBytes = id -> id == 2 ? 1L << 30 : sim.capacityBytes;
    corruptStore2AndAssertPeersKept();

    sim.freeBytes = _ -> sim.capacityBytes;
    sim.runSeconds(120);
    assertRepaired();
  }

  /**
   * Moving a peer of the first rule to store 4 would make room for the second rule's peer, but only
   * on a store that is also low on space.
   */
  @Test
  void replicasAreKeptIfSwapBetweenRulesWouldNotAllowANewPeer() {
    start(3, true);
    sim.rules = SimRules.votersAndOneInZone(2, RuleRole.VOTER, "a");
    sim.addStore(4, "zone", "b");
    sim.freeBytes = id -> id == 4 ? sim.capacityBytes : 6L << 30;
    sim.runSeconds(20);
    var before = Map.copyOf(sim.regions);
    markCorrupt(3, 1, 2, 3);
    sim.runSeconds(120);
    assertThat(sim.regions).isEqualTo(before);
  }

  @Test
  void aLearnerOnADeadStoreDoesNotMakeAVoterSurplus() {
    start(4, true);
    sim.scheduling.pause(CheckerKind.RULE, 3600);
    sim.dead.add(4L);
    sim.regions.replaceAll((_, region) -> {
      Region.Builder changed = region.toBuilder();
      changed.addPeersBuilder().setId(sim.newId()).setStoreId(4).setRole(PeerRole.Learner);
      changed.getRegionEpochBuilder().setConfVer(2);
      return changed.build();
    });
    sim.runSeconds(30);
    corruptStore2AndAssertPeersKept();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void repairWorksWithReplaceOfflineReplicaDisabled(boolean rules) {
    start(3, rules, Map.of("enable-replace-offline-replica", false), Map.of());
    markCorrupt(2, 1, 2, 3);
    sim.runSeconds(120);
    assertRepaired();
  }

  @Test
  void rebuildingStoresPeersAreRemovedWithMakeUpReplicaDisabled() {
    start(3, true, Map.of("enable-make-up-replica", false), Map.of());
    sim.rebuilding.add(2L);
    markCorrupt(2, 1, 2, 3);
    sim.runSeconds(120);
    assertThat(sim.regions.values()).allMatch(region -> region.getPeersCount() == 2);
  }

  /** Runs until store 2's peer of region 1 is demoted. Returns the region's original peers. */
  private List<Peer> beginRemoval() {
    List<Peer> before = sim.regions.get(1L).getPeersList();
    markCorrupt(2, 1);
    sim.reportStore(2);
    sim.loop.runOnce();
    assertThat(sim.regions.get(1L).getPeers(1).getRole()).isEqualTo(PeerRole.Learner);
    return before;
  }

  /**
   * Runs until PD has replaced store 2's peer of region 1 with a learner, while the store still
   * holds the old replica.
   */
  private void replacePeerWhileStoreKeepsOldReplica() {
    markCorrupt(2, 1);
    sim.staleCorruptRegions.put(2L, List.of(1L));
    sim.runSeconds(60);
    Peer successor = sim.regions.get(1L).getPeers(1);
    assertThat(successor.getRole()).isEqualTo(PeerRole.Learner);
    assertThat(sim.corruptPeers).doesNotContainKey(successor.getId());
  }

  private void corruptStore2AndAssertPeersKept() {
    var before = Map.copyOf(sim.regions);
    markCorrupt(2, 1, 2, 3);
    sim.runSeconds(120);
    assertThat(sim.regions).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lastVoterOfDataCenterIsKeptUntilRemovalIsForced(boolean rules) {
    startTwoSites(rules, "east", "west", "east");
    corruptStore2AndAssertPeersKept();
    assertThat(forceRemoval(2)).isNull();
    sim.runSeconds(120);
    assertRepaired();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theLastVoterOfADataCenterIsReplacedOnlyWithinIt(boolean rules) {
    startTwoSites(rules, "east", "west", "east", "east");
    corruptStore2AndAssertPeersKept();
    sim.addStore(5, "zone", "west");
    sim.runSeconds(120);
    assertRepaired();
    assertThat(sim.image().regions().onStore(5).regionCount()).isEqualTo(3);
  }

  @Test
  void rebuildingStoreIsDemotedWithoutWaitingForSpareInItsSite() {
    startTwoSites(true, "east", "west", "east", "west");
    sim.rebuilding.add(2L);
    markCorrupt(2, 1);
    sim.reportStore(2);
    sim.loop.runOnce();
    assertThat(sim.regions.get(1L).getPeersList()).hasSize(3);
    assertThat(voters(sim.regions.get(1L))).isEqualTo(2);
  }

  @Test
  void rebuildingStoreDoesNotCountTowardsQuorumForForcedRemoval() {
    start(3, true);
    markCorrupt(1, 1, 2, 3);
    markCorrupt(2, 1, 2, 3);
    sim.rebuilding.add(1L);
    sim.runSeconds(20);
    assertThat(forceRemoval(2)).contains("nothing was removed");
  }

  private void startTwoSites(boolean rules, String... zones) {
    Map<String, Object> sites =
        Map.of(
            "label-key", "zone",
            "primary", "east",
            "dr", "west",
            "primary-replicas", 2,
            "dr-replicas", 1);
    sim =
        new PdSim(
            PdConfig.DEFAULT.with(
                Map.of(
                    "replication", Map.of("enable-placement-rules", rules),
                    "schedule", Map.of("region-schedule-limit", 0),
                    "replication-mode",
                        Map.of("replication-mode", "dr-auto-sync", "dr-auto-sync", sites))),
            FirstSeed.get());
    for (int i = 0; i < zones.length; i++) {
      sim.addStore(i + 1, "zone", zones[i]);
    }
    sim.addRegions(3, 1, 1, 2, 3);
    sim.runSeconds(5);
  }

  private void start(int stores, boolean rules) {
    start(stores, rules, Map.of(), Map.of());
  }

  /** Starts a cluster whose stores are all in one zone. */
  private void start(
      int stores, boolean rules, Map<String, Object> schedule, Map<String, Object> replication) {
    sim =
        new PdSim(
            PdConfig.DEFAULT
                .with(
                    Map.of(
                        "replication",
                        Map.of("enable-placement-rules", rules),
                        "schedule",
                        Map.of("region-schedule-limit", 0)))
                .with(Map.of("replication", replication, "schedule", schedule)),
            FirstSeed.get());
    for (long id = 1; id <= stores; id++) {
      sim.addStore(id, "zone", "a");
    }
    sim.addRegions(3, 1, 1, 2, 3);
    sim.runSeconds(5);
  }

  private void markCorrupt(int store, long... regions) {
    for (long region : regions) {
      sim.corruptPeers.put(sim.regions.get(region).getPeers(store - 1).getId(), region);
    }
  }

  private String forceRemoval(long store) {
    return AdminOperators.start(
        sim.scheduling, sim.image(), new AdminOperators.RemoveCorruptPeers(store));
  }

  private static long voters(Region region) {
    return region.getPeersList().stream()
        .filter(peer -> peer.getRole() != PeerRole.Learner)
        .count();
  }

  private void assertRepaired() {
    for (Region region : sim.regions.values()) {
      assertThat(region.getPeersList())
          .hasSize(3)
          .allMatch(peer -> peer.getRole() == PeerRole.Voter)
          .noneMatch(peer -> sim.corruptPeers.containsKey(peer.getId()));
    }
  }
}
