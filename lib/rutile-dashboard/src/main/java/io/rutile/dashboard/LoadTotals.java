package io.rutile.dashboard;

import java.util.List;
import java.util.Map;

/**
 * A store's running totals. Two of them give rates and percentiles.
 *
 * @param millis the store's wall clock
 * @param bounds upper bounds of the latency buckets, in seconds
 * @param requests counts by request type and bucket; the last bucket is unbounded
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
