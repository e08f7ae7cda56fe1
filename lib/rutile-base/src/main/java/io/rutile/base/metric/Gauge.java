package io.rutile.base.metric;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.function.DoubleSupplier;

/** A gauge, whose value is either set or computed at each scrape. Thread-safe. */
public final class Gauge extends MetricFamily<Gauge.Child> {
  Gauge(String name, String help, String... labelNames) {
    super(name, help, labelNames);
  }

  /** Sets a gauge without labels. */
  public void set(double value) {
    labels().set(value);
  }

  @Override
  Child newChild() {
    return new Child();
  }

  @Override
  MetricSnapshot snapshot() {
    return new GaugeSnapshot(
        metadata,
        children().entrySet().stream()
            .map(entry ->
                new GaugeDataPointSnapshot(entry.getValue().get(), labelsOf(entry.getKey()), null))
            .toList());
  }

  /** One time series. Callers should cache it. */
  public static final class Child {
    private volatile DoubleSupplier base = () -> 0;
    private final DoubleAdder delta = new DoubleAdder();

    private Child() {}

    public synchronized void set(double value) {
      delta.reset();
      base = () -> value;
    }

    /** Adds to the value. Safe for concurrent use. */
    public void add(double amount) {
      delta.add(amount);
    }

    /**
     * Reads the value from {@code source} at each scrape. The source must be fast and must not
     * throw.
     */
    public synchronized void setSource(DoubleSupplier source) {
      delta.reset();
      base = source;
    }

    public double get() {
      return base.getAsDouble() + delta.sum();
    }
  }
}
