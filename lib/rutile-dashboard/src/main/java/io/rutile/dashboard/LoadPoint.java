package io.rutile.dashboard;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One point of the charts: the load during the interval that ends at {@code millis}.
 *
 * @param requests requests per second by type
 * @param p50Seconds the median latency, or null if there were no requests
 * @param p99Seconds the 99th percentile latency, or null if there were no requests
 * @param peaks the highest value of each gauge, so that a short outage stays visible
 */
public record LoadPoint(
    long millis,
    Map<String, Double> requests,
    @Nullable Double p50Seconds,
    @Nullable Double p99Seconds,
    double cpuCores,
    long memoryBytes,
    Map<String, Long> peaks) {}
