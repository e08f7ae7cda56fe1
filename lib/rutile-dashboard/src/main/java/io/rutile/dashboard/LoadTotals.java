package io.rutile.dashboard;

import java.util.List;
import java.util.Map;

/**
 * A store's cumulative counters. Rates and percentiles are computed from the difference between two
 * samples.
 *
 * @param millis the store's wall-clock time
 * @param bounds the upper bounds of the latency buckets, in seconds
 * @param requests request counts by type and bucket; the last bucket is unbounded
 */
public record LoadTotals(
    long millis,
    List<Double> bounds,
    Map<String, long[]> requests,
    double cpuSeconds,
    double memoryBytes) {
  public static final String PATH = DashboardFiles.ROOT + "/api/load";

  public LoadTotals {
    bounds = List.copyOf(bounds);
    requests = Map.copyOf(requests);
  }
}
