package io.rutile.base.metric;

import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A metric's children, by label values. A lookup hashes the labels, so hot paths should cache the
 * child. Thread-safe.
 */
abstract class MetricFamily<C> implements Collector {
  final MetricMetadata metadata;
  final List<String> labelNames;
  private final Map<List<String>, C> children = new ConcurrentHashMap<>();

  MetricFamily(String name, String help, String... labelNames) {
    this.metadata = new MetricMetadata(name, help);
    this.labelNames = List.of(labelNames);
  }

  abstract C newChild();

  abstract MetricSnapshot snapshot();

  /**
   * The child with these label values, created on first use.
   *
   * @throws IllegalArgumentException if the number of values does not match the label names
   */
  public final C labels(String... values) {
    if (values.length != labelNames.size()) {
      throw new IllegalArgumentException(
          metadata.getName() + " has labels " + labelNames + ", got " + Arrays.toString(values));
    }
    return children.computeIfAbsent(List.of(values), ignored -> newChild());
  }

  /**
   * Exports another family's child under this name too, since dashboards query some values by
   * several names. This adds no cost to an observation.
   */
  public final void share(C child, String... values) {
    children.put(List.of(values), child);
  }

  final Map<List<String>, C> children() {
    return children;
  }

  final Labels labelsOf(List<String> values) {
    return Labels.of(labelNames, values);
  }

  @Override
  public final MetricSnapshot collect() {
    return snapshot();
  }
}
