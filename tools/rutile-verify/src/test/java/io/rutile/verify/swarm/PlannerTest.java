package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PlannerTest {
  private static final List<Plan> PLANS =
      LongStream.range(0, 500).mapToObj(Planner::generate).toList();

  @Test
  void aSeedAlwaysGeneratesTheSamePlan() {
    PLANS.forEach(plan -> assertThat(Planner.generate(plan.seed())).isEqualTo(plan));
  }

  @Test
  void aHundredSeedsCoverEverySettingLoadAndFault() {
    List<Plan> plans = PLANS.subList(0, 100);
    assertThat(plans.stream().map(Plan::api)).contains(Api.values());
    assertThat(plans.stream().flatMap(plan -> plan.loss().stream()).map(Plan.Loss::regionChange))
        .contains(RegionChurn.Change.SPLIT, RegionChurn.Change.MERGE, RegionChurn.Change.MOVE);
    assertThat(plans.stream().flatMap(plan -> plan.settings().stream())).contains(Setting.values());
    assertThat(plans.stream().flatMap(plan -> plan.loads().stream())).contains(Plan.Load.values());
    assertThat(plans.stream().flatMap(Plan::events).map(Plan.Event::kind))
        .containsAll(EnumSet.complementOf(EnumSet.of(Plan.Kind.MIGRATE)));
    List<Topology> topologies = plans.stream().map(Plan::topology).toList();
    assertThat(topologies).map(Topology::voters).contains(1, 2, 3, 4, 5, 6, 7);
    assertThat(topologies).map(Topology::learners).contains(0, 1, 2);
    assertThat(topologies).map(Topology::zones).contains(1, 2, 3);
    assertThat(topologies).map(Topology::jointConsensus).contains(true, false);
  }

  @Test
  void mostSeedsUseTheProductionJvmOptions() {
    assertThat(PLANS.stream().filter(plan -> plan.settings().contains(Setting.CHEAP_JVM)))
        .hasSizeLessThan(PLANS.size() / 2);
  }

  @Test
  void tablesNeverRunOnAnOlderRelease() {
    assertThat(PLANS.stream().filter(plan -> plan.has(Plan.Kind.UPGRADE)))
        .isNotEmpty()
        .noneMatch(plan -> plan.loads().contains(Plan.Load.TABLES));
  }

  @Test
  void everyRoundOverlapsTwoOrThreeFaults() {
    for (Plan plan : PLANS) {
      for (List<Plan.Step> round : plan.rounds()) {
        assertThat(round.stream().takeWhile(Plan.Step::isInjection))
            .as("%s", plan)
            .hasSizeBetween(2, 3)
            .hasSize(round.size() / 2);
      }
    }
  }

  @Test
  void majorityLossLeavesAtLeastOneStore() {
    for (Plan plan : PLANS) {
      Set<Integer> members = new HashSet<>(IntStream.range(0, plan.stores()).boxed().toList());
      plan.events()
          .filter(event -> event.kind() == Plan.Kind.SCALE_OUT)
          .forEach(event -> members.addAll(event.stores()));
      plan.events()
          .filter(event -> event.kind() == Plan.Kind.SCALE_IN)
          .forEach(event -> members.removeAll(event.stores()));
      plan.loss()
          .ifPresent(loss ->
              assertThat(loss.stores())
                  .as("%s", plan)
                  .isSubsetOf(members)
                  .hasSizeBetween(2, members.size() - 1)
                  .doesNotContain(loss.lagging().orElse(-1)));
    }
  }

  @Test
  void atMostOneFaultCorruptsData() {
    for (Plan plan : PLANS) {
      assertThat(plan.events().filter(event -> event.kind().corrupts()))
          .as("%s", plan)
          .hasSizeLessThan(2)
          .allMatch(event ->
              event.pds().isEmpty() || (plan.pds() == 3 && !plan.has(Plan.Kind.PD_REMOVE)));
    }
  }

  @Test
  void aMigrationLeavesTikvAndReturns() {
    for (long seed = 0; seed < 100; seed++) {
      Plan plan = Planner.generateMigration(seed);
      Set<Integer> members = new HashSet<>(IntStream.range(0, plan.stores()).boxed().toList());
      assertThat(members).as("%s", plan).isSubsetOf(plan.tikvStores());
      List<Long> tikvCounts = new ArrayList<>();
      for (Plan.Event event :
          plan.events().filter(candidate -> candidate.kind() == Plan.Kind.MIGRATE).toList()) {
        List<Integer> leaving = event.stores().subList(0, event.stores().size() / 2);
        members.addAll(event.stores());
        members.removeAll(leaving);
        tikvCounts.add(members.stream().filter(plan.tikvStores()::contains).count());
      }
      assertThat(tikvCounts.get(0)).as("%s", plan).isBetween(1L, plan.stores() - 1L);
      assertThat(tikvCounts.get(1)).as("%s", plan).isZero();
      assertThat(tikvCounts.get(2)).as("%s", plan).isGreaterThanOrEqualTo(plan.stores() - 1L);
    }
  }
}
