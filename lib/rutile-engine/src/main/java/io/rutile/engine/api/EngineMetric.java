package io.rutile.engine.api;

import java.util.Map;

/**
 * A sample of an engine metric, under TiKV's name for it.
 *
 * @param name the metric name, for example {@code tikv_engine_size_bytes}
 * @param labels the labels in the order in which TiKV registers them, for example {@code db=kv,
 *     type=write}
 */
public record EngineMetric(String name, Map<String, String> labels, double value) {}
