package io.rutile.base.metric;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of one server. Registering a name twice returns the same metric, so several stores in
 * one process can share a registry. Doing so with another type or other labels is a programming
 * error, and throws. Thread-safe.
 */
public final class MetricRegistry {
  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final Map<String, MetricFamily<?>> families = new ConcurrentHashMap<>();
  private final ReadingsCollector readings = new ReadingsCollector();
  private volatile boolean omitZeroSeries;

  public MetricRegistry() {
    registry.register(readings);
  }

  public CompatCounter counter(String name, String help, String... labelNames) {
    return register(
        name, CompatCounter.class, () -> new CompatCounter(name, help, labelNames), labelNames);
  }

  public Gauge gauge(String name, String help, String... labelNames) {
    return register(name, Gauge.class, () -> new Gauge(name, help, labelNames), labelNames);
  }

  /**
   * @param bounds the buckets' upper bounds, ascending and excluding infinity
   */
  public Histogram histogram(String name, String help, double[] bounds, String... labelNames) {
    return register(
        name, Histogram.class, () -> new Histogram(name, help, bounds, labelNames), labelNames);
  }

  /** The histogram with that name, or null if it is not registered yet. */
  public @Nullable Histogram findHistogram(String name) {
    return families.get(name) instanceof Histogram found ? found : null;
  }

  /** Registers a source that is read at each scrape. */
  public void registerReadings(Readings source) {
    readings.add(source);
  }

  /** Whether scrapes omit counters and histograms that are still zero. */
  public void setOmitZeroSeries(boolean omit) {
    omitZeroSeries = omit;
  }

  /** Writes all metrics in the Prometheus text format 0.0.4. */
  public void scrape(OutputStream out) throws IOException {
    MetricSnapshots all = registry.scrape();
    PrometheusTextFormatWriter.create().write(out, omitZeroSeries ? withoutZeroSeries(all) : all);
  }

  private MetricSnapshots withoutZeroSeries(MetricSnapshots all) {
    return new MetricSnapshots(
        all.stream()
            .map(metric ->
                switch (metric) {
                  case UnknownSnapshot counter
                      when families.get(metric.getMetadata().getName()) instanceof CompatCounter ->
                      new UnknownSnapshot(
                          counter.getMetadata(),
                          counter.getDataPoints().stream()
                              .filter(point -> point.getValue() != 0)
                              .toList());
                  case HistogramSnapshot histogram ->
                      new HistogramSnapshot(
                          histogram.getMetadata(),
                          histogram.getDataPoints().stream()
                              .filter(point -> point.getCount() != 0)
                              .toList());
                  default -> metric;
                })
            .filter(metric -> !metric.getDataPoints().isEmpty())
            .toList());
  }

  public byte[] scrape() {
    var out = new ByteArrayOutputStream(1 << 16);
    try {
      scrape(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  /** The content type to serve {@link #scrape()} with. */
  public static String contentType() {
    return PrometheusTextFormatWriter.CONTENT_TYPE;
  }

  private <M extends MetricFamily<?>> M register(
      String name, Class<M> kind, Supplier<M> factory, String[] labelNames) {
    MetricFamily<?> family =
        families.computeIfAbsent(
            name,
            ignored -> {
              M created = factory.get();
              registry.register(created);
              return created;
            });
    if (!kind.isInstance(family) || !family.labelNames.equals(Arrays.asList(labelNames))) {
      throw new IllegalStateException(
          "metric "
              + name
              + " is already registered with another type or other labels "
              + family.labelNames);
    }
    return kind.cast(family);
  }
}
