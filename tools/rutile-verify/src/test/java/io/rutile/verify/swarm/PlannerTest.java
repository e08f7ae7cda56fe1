package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PlannerTest {
  private static final List<Plan> PLANS = LongStream.range(0, 500).mapToObj(Planner::draw).toList();

  @Test
  void aSeedAlwaysDrawsTheSamePlan() {
    PLANS.forEach(plan -> assertThat(Planner.draw(plan.seed())).isEqualTo(plan));
  }

  @Test
  void fiftySeedsDrawEverything() {
    List<Plan> plans = PLANS.subList(0, 50);
    assertThat(plans.stream().flatMap(plan -> plan.settings().stream())).contains(Setting.values());
    assertThat(plans.stream().flatMap(plan -> plan.loads().stream())).contains(Plan.Load.values());
    assertThat(plans.stream().flatMap(Plan::events).map(Plan.Event::kind))
        .contains(Plan.Kind.values());
  }

  @Test
  void everyRoundOverlapsTwoOrThreeFaults() {
    for (Plan plan : PLANS) {
      for (List<Plan.Step> round : plan.rounds()) {
        assertThat(round.stream().takeWhile(Plan.Step::injects))
            .as("%s", plan)
            .hasSizeBetween(2, 3)
            .hasSize(round.size() / 2);
      }
    }
  }

  @Test
  void atMostOneFaultCorruptsData() {
    for (Plan plan : PLANS) {
      assertThat(plan.events().filter(event -> event.kind().corrupts()))
          .as("%s", plan)
          .hasSizeLessThan(2)
          .allMatch(event -> event.pds().isEmpty() || plan.pds() == 3);
    }
  }
}
