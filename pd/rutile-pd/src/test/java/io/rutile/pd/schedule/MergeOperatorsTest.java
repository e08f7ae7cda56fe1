package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.metric.MetricRegistry;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorController;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.operator.OperatorStep;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A merge has one operator for each of its regions, and neither operator continues without the
 * other.
 */
class MergeOperatorsTest {
  private final PdSim sim = new PdSim(PdConfig.DEFAULT, 7);
  private final OperatorController operators =
      new OperatorController((region, command) -> {}, new OperatorJournal(new MetricRegistry()));

  @BeforeEach
  void start() {
    for (long id = 1; id <= 3; id++) {
      sim.addStore(id);
    }
    sim.addRegions(2, 1, 1, 2, 3);
    sim.runSeconds(2);
    assertThat(operators.add(sim.image(), merge())).isNull();
    assertThat(operators.all()).hasSize(2);
  }

  @Test
  void mergesBeyondTheLimitDoNotWaitForTheNextPatrol() {
    Map<String, ?> schedule = Map.of("patrol-region-interval", "30s", "split-merge-interval", "1s");
    PdSim droppedTableSim = new PdSim(PdConfig.DEFAULT.with(Map.of("schedule", schedule)), 1);
    droppedTableSim.regionMib = 0;
    for (long store = 1; store <= 3; store++) {
      droppedTableSim.addStore(store);
    }
    droppedTableSim.spreadRegions(60, 3, 1, 2, 3);

    for (int second = 0; second < 55; second++) {
      droppedTableSim.runSeconds(1);
      assertThat(droppedTableSim.scheduling.operators().count(OperatorKind.MERGE))
          .isLessThanOrEqualTo(8);
    }

    assertThat(droppedTableSim.regions).hasSizeLessThan(40);
  }

  @Test
  void cancellingEitherOperatorCancelsBoth() {
    for (long region : List.of(1L, 2L)) {
      assertThat(operators.cancel(region, "a test", sim.image().nowNanos())).isTrue();
      assertThat(operators.all()).isEmpty();
      assertThat(operators.add(sim.image(), merge())).isNull();
    }
  }

  @Test
  void repeatedMergeReplacesBothOperators() {
    assertThat(operators.add(sim.image(), merge())).isNull();
    assertThat(operators.all()).hasSize(2);
  }

  @Test
  void replacingOneOperatorCancelsTheOther() {
    Operator other =
        new Operator(
            "other",
            OperatorKind.ADMIN,
            region(1),
            List.of(new OperatorStep.MoveLeader(1, 2, List.of())));
    assertThat(operators.add(sim.image(), List.of(other))).isNull();
    assertThat(operators.all()).containsExactly(other);
  }

  private List<Operator> merge() {
    return List.of(mergeOperator(1, false), mergeOperator(2, true));
  }

  private Operator mergeOperator(long region, boolean passive) {
    OperatorStep step = new OperatorStep.MergeRegion(region(1).meta(), region(2).meta(), passive);
    return new Operator("merge", OperatorKind.ADMIN, region(region), List.of(step));
  }

  private RegionInfo region(long id) {
    return Objects.requireNonNull(sim.image().regions().region(id));
  }
}
