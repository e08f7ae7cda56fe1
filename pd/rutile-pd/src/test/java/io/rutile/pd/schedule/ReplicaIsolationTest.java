package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Replicas are placed where another failure does the least harm: under store limits, with the same
 * rack names in each zone, on full disks, with unlabeled stores, and while a store is disconnected.
 * Each test runs with and without placement rules.
 */
class ReplicaIsolationTest {
  private static final long SEED = FirstSeed.get();

  private static List<PdSim> sims(Map<String, ?> replication) {
    return sims(replication, Map.of());
  }

  private static List<PdSim> sims(Map<String, ?> replication, Map<String, ?> schedule) {
    return List.of(sim(replication, schedule, true), sim(replication, schedule, false));
  }

  /** Removes the schedulers, so that only the checkers move peers. */
  private static PdSim sim(
      Map<String, ?> replication, Map<String, ?> schedule, boolean placementRules) {
    Map<String, Object> settings = new TreeMap<>(replication);
    settings.put("enable-placement-rules", placementRules);
    Map<String, ?> changes = Map.of("replication", settings, "schedule", schedule);
    PdSim sim = new PdSim(PdConfig.DEFAULT.with(changes), SEED);
    SchedulerFactory.DEFAULTS.forEach(sim.scheduling::uninstall);
    return sim;
  }

  private static Set<Long> stores(Region region) {
    return region.getPeersList().stream().map(Peer::getStoreId).collect(Collectors.toSet());
  }

  private static Set<String> zones(PdSim sim, Region region) {
    return stores(region).stream()
        .map(id -> Objects.requireNonNull(sim.image().store(id)).label("zone"))
        .collect(Collectors.toSet());
  }

  @Test
  void anExtraPeerIsRemovedFromTheDisconnectedStore() {
    for (PdSim sim : sims(Map.of())) {
      for (long id = 1; id <= 4; id++) {
        sim.addStore(id);
      }
      sim.addRegions(4, 1, 1, 2, 4);
      sim.runSeconds(5);
      sim.reportsDownPeers = false;
      sim.dead.add(3L);
      sim.runSeconds((int) (StoreInfo.DISCONNECT_NANOS / 1_000_000_000L) + 5);
      sim.regions.replaceAll((id, region) ->
          region.toBuilder().addPeers(Peer.newBuilder().setId(id + 500).setStoreId(3)).build());
      sim.regions.replaceAll((id, region) -> withNextConfVer(region));

      sim.runSeconds(30);

      assertThat(sim.regions.values()).allMatch(r -> stores(r).equals(Set.of(1L, 2L, 4L)));
    }
  }

  private static Region withNextConfVer(Region region) {
    Region.Builder changed = region.toBuilder();
    changed.getRegionEpochBuilder().setConfVer(region.getRegionEpoch().getConfVer() + 1);
    return changed.build();
  }

  @Test
  void racksWithTheSameNameInDifferentZonesAreIsolated() {
    for (PdSim sim : sims(Map.of("location-labels", "zone,rack", "isolation-level", "rack"))) {
      for (long id = 1; id <= 3; id++) {
        sim.addStore(id, "zone", "z" + id, "rack", "r1");
      }
      sim.addStore(4, "zone", "Z1", "rack", "R1");
      sim.addRegions(5, 1, 1);

      sim.runSeconds(120);

      assertThat(sim.regions.values()).allMatch(r -> stores(r).equals(Set.of(1L, 2L, 3L)));
    }
  }

  @Test
  void aReplicaWaitsForItsZoneWhileTheStoreThereIsAtItsLimit() {
    for (PdSim sim : sims(Map.of("location-labels", "zone"))) {
      for (long id = 1; id <= 6; id++) {
        sim.addStore(id, "zone", "z" + id % 3);
      }
      sim.addRegions(8, 1, 1, 2, 3);
      sim.addRegions(8, 9, 4, 5, 6);
      sim.limitNewPeers(3, 6);
      sim.runSeconds(10);
      sim.setOffline(6);

      for (int second = 0; second < 90; second++) {
        sim.runSeconds(1);
        assertThat(sim.regions.values()).allMatch(r -> zones(sim, r).size() == 3);
      }

      assertThat(sim.regions.values()).noneMatch(r -> stores(r).contains(6L));
      assertThat(sim.pingPongs).isZero();
    }
  }

  /** Leaders report the peer as down for only a second, as newly elected ones do. */
  @Test
  void replacementUsesTheStoresDownTime() {
    for (PdSim sim : sims(Map.of(), Map.of("max-store-down-time", "1m"))) {
      for (long id = 1; id <= 4; id++) {
        sim.addStore(id);
      }
      sim.addRegions(2, 1, 1, 2, 3);
      sim.runSeconds(5);
      sim.dead.add(3L);

      sim.runSeconds(90);

      assertThat(sim.regions.values()).allMatch(r -> stores(r).equals(Set.of(1L, 2L, 4L)));
    }
  }

  /** The remove-peer limit exists to protect a working store. */
  @Test
  void aDownStoreIsExemptFromItsRemovePeerLimit() {
    for (PdSim sim : sims(Map.of(), Map.of("max-store-down-time", "1m"))) {
      for (long id = 1; id <= 14; id++) {
        sim.addStore(id);
      }
      sim.addRegions(40, 1, 2, 3, 1);
      sim.runSeconds(5);
      sim.dead.add(1L);

      sim.runSeconds(130);

      assertThat(sim.regions.values()).noneMatch(r -> stores(r).contains(1L));
    }
  }

  @Test
  void aSmallClusterOnFullDisksIsFullyReplicated() {
    for (PdSim sim : sims(Map.of())) {
      for (long id = 1; id <= 4; id++) {
        sim.addStore(id);
      }
      sim.freeBytes = id -> (id == 4 ? 7L : 150L) << 30;
      sim.addRegions(5, 1, 1);

      sim.runSeconds(120);

      assertThat(sim.regions.values()).allMatch(r -> stores(r).equals(Set.of(1L, 2L, 3L)));
    }
  }

  @Test
  void missingOrDifferentlyCasedLabelsAttractNoReplicas() {
    for (PdSim sim : sims(Map.of("location-labels", "zone"))) {
      sim.addStore(1, "zone", "z1");
      sim.addStore(2, "zone", "z2");
      sim.addStore(3, "zone", "z2");
      sim.addStore(4);
      sim.addStore(5, "zone", "Z2");
      sim.addRegions(5, 1, 1, 2, 3);

      sim.runSeconds(60);

      assertThat(sim.commandCount).isZero();
    }
  }
}
