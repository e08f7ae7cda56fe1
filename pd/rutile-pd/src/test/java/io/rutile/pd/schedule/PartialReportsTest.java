package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.PdHarness;
import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.schedule.checker.CheckerKind;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * PD does not schedule on the basis of regions that have not reported yet, or have not reported a
 * size.
 */
class PartialReportsTest {
  private static final int REGIONS = 200;
  private static final PdConfig QUICK_MERGES =
      PdConfig.DEFAULT.with(Map.of("schedule", Map.of("split-merge-interval", "1s")));

  private static PdSim cluster(PdConfig config, int regions, long... stores) {
    PdSim sim = new PdSim(config, 1);
    for (long store : stores) {
      sim.addStore(store);
    }
    sim.spreadRegions(regions, 3, stores);
    sim.ticksPerSecond = 1;
    sim.runSeconds(5);
    return sim;
  }

  private static PdSim afterFailover() {
    PdSim sim = cluster(PdConfig.DEFAULT, REGIONS, 1, 2, 3, 4, 5);
    sim.failOver();
    return sim;
  }

  private static RegionHeartbeatRequest withoutSize(RegionHeartbeatRequest report) {
    return report.toBuilder().clearApproximateSize().clearApproximateKeys().build();
  }

  @Test
  void balancingWaitsWhileReportsKeepArriving() {
    PdSim sim = afterFailover();
    // The reports of store 1 take over six minutes.
    sim.heartbeatFilter =
        report ->
            Optional.of(report)
                .filter(_ ->
                    report.getLeader().getStoreId() != 1
                        || 2 * report.getRegion().getId() < sim.second());

    sim.runSeconds(2 * REGIONS + 30);

    assertThat(sim.leaderSpread().min()).isEqualTo(REGIONS / 5);
    assertThat(sim.commandCount).isZero();
  }

  @Test
  void earlyRegionHeartbeatDoesNotStartScheduling() {
    PdSim sim = new PdSim(PdConfig.DEFAULT, 1);
    for (long store = 1; store <= 5; store++) {
      sim.addStore(store);
      sim.store(store).connectsAtSecond = 35;
      sim.regionCounts.put(store, 3 * REGIONS / 5);
    }
    sim.spreadRegions(REGIONS, 3, 1, 2, 3, 4, 5);
    sim.heartbeatFilter =
        report ->
            Optional.of(report)
                .filter(_ -> sim.second() > 35 + 40 * report.getLeader().getStoreId());
    sim.runSeconds(30);

    sim.loop.offer(
        new ClusterCommand.RegionReport(
            PdHarness.healthy(sim.regions.get(1L)).build(), _ -> true, () -> {}));
    sim.runSeconds(220);

    assertThat(sim.image().regions().size()).isEqualTo(REGIONS);
    assertThat(sim.commandCount).isZero();
  }

  /** The regions that stores 4 and 5 lead have no quorum until those stores start. */
  @ParameterizedTest
  @ValueSource(ints = {150, 600})
  void balancingWaitsForStoresThatStartLate(int lateSeconds) {
    PdSim sim = afterFailover();
    sim.store(4).connectsAtSecond = lateSeconds;
    sim.store(5).connectsAtSecond = lateSeconds + 30L;
    // Once they have started, their regions take a minute to report.
    sim.heartbeatFilter =
        report ->
            Optional.of(report)
                .filter(_ ->
                    report.getLeader().getStoreId() < 4
                        || sim.second() > lateSeconds + 30 + report.getRegion().getId() / 4);

    sim.runSeconds(lateSeconds + 120);
    assertThat(sim.commandCount).isZero();

    sim.addStore(6);
    sim.runSeconds(20);
    assertThat(sim.store(6).regionCount).isPositive();
  }

  @Test
  void balancingStartsOnceAnAbsentStoreIsDownAndPausesWhenItReturns() {
    PdConfig config =
        PdConfig.DEFAULT.with(Map.of("schedule", Map.of("max-store-down-time", "3m")));
    PdSim sim = cluster(config, REGIONS, 1, 2, 3, 4, 5);
    sim.failOver();
    sim.scheduling.pause(CheckerKind.RULE, 3600);
    sim.store(5).connectsAtSecond = 400;
    sim.heartbeatFilter =
        report -> Optional.of(report).filter(_ -> report.getLeader().getStoreId() != 5);
    sim.runSeconds(340);
    SchedulerRun balancer = Objects.requireNonNull(sim.scheduling.run("balance-region-scheduler"));
    assertThat(balancer.diagnosedNanos()).isPositive();

    sim.runSeconds(60);
    long lastRoundNanos = balancer.diagnosedNanos();
    sim.runSeconds(60);

    assertThat(balancer.diagnosedNanos()).isEqualTo(lastRoundNanos);
  }

  @Test
  void anUnreportedRegionDelaysBalancingByTwoMinutes() {
    PdSim sim = afterFailover();
    sim.heartbeatFilter =
        report -> Optional.of(report).filter(_ -> report.getRegion().getId() != 1);
    sim.addStore(6);

    sim.runSeconds(120);
    assertThat(sim.commandCount).isZero();
    sim.runSeconds(40);
    assertThat(sim.commandCount).isPositive();
  }

  @ParameterizedTest
  @CsvSource({"0, 10", "0, 60", "500, 10"})
  void nothingMovesOrMergesWhileRestartedStoresMeasureTheirRegions(
      int downSeconds, int secondsPerStore) {
    PdSim sim = cluster(QUICK_MERGES, 30, 1, 2, 3, 4, 5);
    sim.failOver();
    LongStream.rangeClosed(1, 5).forEach(store -> sim.store(store).connectsAtSecond += downSeconds);
    sim.heartbeatFilter =
        report ->
            Optional.of(
                sim.second() < downSeconds + 40 + secondsPerStore * report.getLeader().getStoreId()
                    ? withoutSize(report)
                    : report);

    sim.runSeconds(downSeconds + 50 + 5 * secondsPerStore);
    assertThat(sim.commandCount).isZero();

    sim.addStore(6);
    sim.runSeconds(20);
    assertThat(sim.store(6).regionCount).isPositive();
  }

  @Test
  void emptiedRegionsMergeOnOldStoresThatReportNoSizeForThem() {
    PdSim sim = cluster(QUICK_MERGES, 0, 1, 2, 3);
    LongStream.rangeClosed(1, 3).forEach(store -> sim.store(store).reportsConstraints = false);
    sim.regionMib = 4;
    sim.spreadRegions(4, 3, 1, 2, 3);
    sim.scheduling.pause(CheckerKind.MERGE, 30);
    sim.runSeconds(10);
    sim.heartbeatFilter = report -> Optional.of(withoutSize(report));

    sim.runSeconds(90);

    assertThat(sim.regions).hasSize(1);
  }

  @Test
  void mergeDoesNotUseRegionSizeFromBeforeRestart() {
    PdSim sim = cluster(QUICK_MERGES, 2, 1, 2, 3);
    sim.regionMib = 0;
    sim.heartbeatFilter =
        report -> Optional.of(report.getRegion().getId() == 1 ? withoutSize(report) : report);
    sim.runSeconds(60);
    assertThat(sim.regions).hasSize(2);

    sim.heartbeatFilter = Optional::of;
    sim.runSeconds(60);
    assertThat(sim.regions).hasSize(1);
    assertThat(sim.image().regions().totalSizeMib()).isEqualTo(1);
  }
}
