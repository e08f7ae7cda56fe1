package io.rutile.pd.monitor;

import static io.rutile.pd.PdHarness.region;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.rutile.base.text.Texts;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Range;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RegionSurveyTest {
  private RegionImage regions = RegionImage.EMPTY;

  /** Adds a region that is led by its first peer. */
  private void add(Region region) {
    regions = regions.put(RegionInfo.ofMeta(region, region.getPeers(0)));
  }

  private RegionSurvey survey(Set<Long> downStores, Map<Long, Set<Long>> leaderless) {
    ClusterImage image = new ClusterImage(PdConfig.DEFAULT, LongTree.empty(), regions, 0);
    for (long id = 1; id <= 4; id++) {
      image = image.withStore(StoreInfo.of(Store.newBuilder().setId(id).build(), 0, 0));
    }
    return new RegionSurvey(
        image,
        RuleSet.ofConfig(PdConfig.DEFAULT.replication()),
        new RegionSurvey.Outages(downStores, leaderless));
  }

  private List<Finding> findings(Long... downStores) {
    return survey(Set.of(downStores), Map.of()).findings();
  }

  @Test
  void onlyRegionsWithoutAMajorityAreUnavailable() {
    add(region(1, "", "a", 1, 3, 1, 2));
    add(region(2, "a", "b", 1, 1, 2, 4));
    add(region(3, "b", "c", 1, 1, 3, 4));
    add(region(4, "c", "", 1, 3, 2, 4));

    assertThat(findings()).isEmpty();
    assertThat(findings(1L, 2L))
        .extracting(Finding::kind, Finding::ranges)
        .containsExactly(
            tuple(Kind.REGIONS_UNAVAILABLE, List.of(new Range("", "62", 2))),
            tuple(Kind.REGIONS_ELECTING, List.of(new Range("62", "63", 1))),
            tuple(Kind.REGIONS_UNDER_REPLICATED, List.of(new Range("62", "", 2))));
    assertThat(findings(1L, 2L).getFirst().advice())
        .contains("Bring back stores 1 and 2", "remove-failed-stores 1,2");
  }

  @Test
  void learnerCountsTowardsNeitherQuorumNorReplicas() {
    Region.Builder region = region(1, "", "", 1, 1, 2, 3).toBuilder();
    region.getPeersBuilder(2).setRole(PeerRole.Learner);
    add(region.build());

    assertThat(findings())
        .extracting(Finding::summary)
        .containsExactly("1 region is under-replicated");
    assertThat(findings(2L)).extracting(Finding::kind).containsExactly(Kind.REGIONS_UNAVAILABLE);
  }

  @Test
  void aJointConfigurationNeedsBothMajorities() {
    Region.Builder region = region(1, "", "", 1, 1, 2, 3, 4).toBuilder();
    region.getPeersBuilder(2).setRole(PeerRole.DemotingVoter);
    region.getPeersBuilder(3).setRole(PeerRole.IncomingVoter);
    add(region.build());

    assertThat(survey(Set.of(3L, 4L), Map.of()).unavailableCount()).isZero();
    assertThat(survey(Set.of(2L, 4L), Map.of()).unavailableCount()).isOne();
  }

  @Test
  void storesThatCannotReachEachOtherLeaveRegionsWithoutALeader() {
    add(region(7, "", "", 1, 1, 2, 3));
    Set<Long> region = Set.of(7L);

    assertThat(survey(Set.of(), Map.of(2L, region)).findings())
        .as("only one store is isolated")
        .isEmpty();
    assertThat(survey(Set.of(), Map.of(1L, region, 2L, region, 3L, region)).findings())
        .extracting(Finding::summary)
        .containsExactly("1 region is unavailable: no leader has been elected");
  }

  @Test
  void regionsThatHaveNotReportedToANewPdLeaderRaiseNoFinding() {
    regions = regions.put(RegionInfo.inherited(region(1, "", "", 1, 1, 2, 3), null));
    assertThat(findings()).isEmpty();
  }

  @Test
  void aFindingStaysSmallWithTenThousandRegions() {
    for (int i = 0; i < 10_000; i++) {
      add(region(i + 1, Texts.format("%05d", i), Texts.format("%05d", i + 1), 1, 1, 2 + i % 2, 4));
    }
    RegionSurvey survey = survey(Set.of(2L, 4L), Map.of());

    Finding unavailable = survey.findings().getFirst();
    assertThat(unavailable.summary()).startsWith("5,000 regions are unavailable");
    assertThat(unavailable.ranges()).hasSize(5);
    assertThat(survey.regionIds(Kind.REGIONS_UNAVAILABLE)).hasSize(200);
  }

  @Test
  void leaderChangesWithoutAnOperatorAreOneEvent() {
    SchedulingEvents events = new SchedulingEvents();
    add(region(1, "", "a", 1, 1, 2, 3));
    add(region(2, "a", "", 1, 1, 2, 3));
    assertThat(events.collect(regions, List.of(), List.of(), 0)).isEmpty();

    add(region(1, "", "a", 1, 2, 1, 3));
    add(region(2, "a", "", 1, 3, 1, 2));
    assertThat(events.collect(regions, List.of(), List.of(), 0))
        .extracting(Event::text)
        .containsExactly("2 regions elected a new leader, taking over from store 1");
    assertThat(events.collect(regions, List.of(), List.of(), 0)).isEmpty();
  }
}
