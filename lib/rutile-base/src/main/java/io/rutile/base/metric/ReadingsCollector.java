package io.rutile.base.metric;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot.UnknownDataPointSnapshot;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads all {@link Readings} of a registry and groups their values by name. A source that throws,
 * for example because it is being closed, is skipped.
 */
final class ReadingsCollector implements MultiCollector {
  private static final Logger LOG = LoggerFactory.getLogger(ReadingsCollector.class);

  private final List<Readings> sources = new CopyOnWriteArrayList<>();

  void add(Readings source) {
    sources.add(source);
  }

  @Override
  public MetricSnapshots collect() {
    Map<String, Map<Labels, Double>> values = new TreeMap<>();
    for (Readings source : sources) {
      try {
        source.read((name, labels, value) ->
            values
                .computeIfAbsent(name, ignored -> new LinkedHashMap<>())
                .put(labelsOf(labels), value));
      } catch (RuntimeException e) {
        LOG.debug("failed to read metrics, skipping them", e);
      }
    }
    MetricSnapshots.Builder all = MetricSnapshots.builder();
    values.forEach((name, points) ->
        all.metricSnapshot(
            new UnknownSnapshot(
                new MetricMetadata(name),
                points.entrySet().stream()
                    .map(point ->
                        new UnknownDataPointSnapshot(point.getValue(), point.getKey(), null))
                    .toList())));
    return all.build();
  }

  private static Labels labelsOf(Map<String, String> labels) {
    return Labels.of(
        labels.keySet().toArray(String[]::new), labels.values().toArray(String[]::new));
  }
}
