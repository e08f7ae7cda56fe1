package io.rutile.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LoadHistoryTest {
  private static final long START = 6_000_000;
  private static final List<Double> BOUNDS = List.of(0.001, 0.002);

  private final LoadHistory history = new LoadHistory(List.of());

  private static LoadTotals totals(long millis, double cpuSeconds, long fast, long slow) {
    return new LoadTotals(
        millis, BOUNDS, Map.of("kv_get", new long[] {fast, slow, 0}), cpuSeconds, 100);
  }

  @Test
  void ratesAndPercentilesCoverAllStores() {
    history.record(START, Map.of(1L, totals(0, 1, 0, 0), 2L, totals(0, 1, 0, 0)), Map.of());
    history.record(
        START + 5_000,
        Map.of(1L, totals(5_000, 6, 50, 0), 2L, totals(5_000, 3.5, 0, 50)),
        Map.of("regions", 7L));

    assertThat(history.lastMinutes(1, START + 5_000))
        .containsExactly(
            new LoadPoint(
                START + 5_000,
                Map.of("kv_get", 20.0),
                0.001,
                0.00198,
                1.5,
                200,
                Map.of("regions", 7L)));
  }

  @Test
  void aStoreRestartCausesNoSpike() {
    history.record(START, Map.of(1L, totals(0, 900, 10, 0)), Map.of());
    history.record(START + 5_000, Map.of(1L, totals(5_000, 2, 500, 0)), Map.of());

    LoadPoint point = history.lastMinutes(1, START + 5_000).getFirst();
    assertThat(point.requests()).isEmpty();
    assertThat(point.cpuCores()).isZero();
    assertThat(point.p99Seconds()).isNull();
  }

  @Test
  void keepsOneDayOfHistoryIncludingShortPeaks() {
    long end = START + 26 * 3_600_000L;
    for (long now = START; now <= end; now += 5_000) {
      history.record(now, Map.of(), Map.of("unavailable", now == end - 7_215_000 ? 3L : 0L));
    }

    assertThat(history.lastMinutes(60, end)).hasSize(720);
    assertThat(history.lastMinutes(Integer.MAX_VALUE, end))
        .hasSize(LoadHistory.MINUTES_KEPT)
        .filteredOn(point -> point.peaks().containsValue(3L))
        .hasSize(1);
  }

  @Test
  void rareRequestTypesAreSummed() {
    Map<String, long[]> requests = new HashMap<>();
    for (int type = 1; type <= 20; type++) {
      requests.put("type" + type, new long[] {type, 0, 0});
    }
    history.record(START, Map.of(1L, totals(0, 0, 0, 0)), Map.of());
    history.record(
        START + 1_000, Map.of(1L, new LoadTotals(1_000, BOUNDS, requests, 0, 0)), Map.of());

    assertThat(history.lastMinutes(1, START).getFirst().requests())
        .hasSize(9)
        .containsEntry("type20", 20.0)
        .containsEntry("other", 78.0);
  }

  @Test
  void pointsStayInOrderWhenTheClockIsSetBack() {
    for (long now : new long[] {START, START + 5_000, START + 10_000, START + 7_000}) {
      history.record(now, Map.of(), Map.of());
    }

    assertThat(history.lastMinutes(1, START))
        .extracting(LoadPoint::millis)
        .containsExactly(START + 5_000, START + 7_000);
  }
}
