package io.rutile.base.metric;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.Exemplars;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;

/** A histogram with fixed buckets. Thread-safe. */
public final class Histogram extends MetricFamily<Histogram.Child> {
  private static final double NANOS_PER_SECOND = 1e9;
  private static final int STRIPES =
      Integer.highestOneBit(Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, 8));

  private final double[] bounds;

  Histogram(String name, String help, double[] bounds, String... labelNames) {
    super(name, help, labelNames);
    this.bounds = bounds.clone();
    for (int i = 1; i < bounds.length; i++) {
      if (bounds[i] <= bounds[i - 1]) {
        throw new IllegalArgumentException(
            name + ": bucket bounds must be increasing: " + Arrays.toString(bounds));
      }
    }
  }

  /** {@code count} upper bounds, each {@code factor} times the previous one, as in TiKV. */
  public static double[] exponentialBuckets(double start, double factor, int count) {
    double[] bounds = new double[count];
    double next = start;
    for (int i = 0; i < count; i++) {
      bounds[i] = next;
      next *= factor;
    }
    return bounds;
  }

  /** The upper bounds of the buckets, excluding the final, unbounded one. */
  public double[] bounds() {
    return bounds.clone();
  }

  /** The count of each bucket, by label values. */
  public Map<List<String>, long[]> counts() {
    Map<List<String>, long[]> counts = new HashMap<>();
    children().forEach((labels, child) -> counts.put(labels, child.counts()));
    return counts;
  }

  @Override
  Child newChild() {
    return new Child(bounds);
  }

  @Override
  MetricSnapshot snapshot() {
    return new HistogramSnapshot(
        metadata,
        children().entrySet().stream()
            .map(entry -> {
              Child child = entry.getValue();
              return new HistogramDataPointSnapshot(
                  child.buckets(), child.sum(), labelsOf(entry.getKey()), Exemplars.EMPTY, 0L);
            })
            .toList());
  }

  /**
   * One set of buckets. Callers should cache it. A request makes a dozen observations, each with a
   * cold CPU cache, so everything that an observation updates is in one array. The array is striped
   * by thread.
   */
  public static final class Child {
    private final double[] bounds;

    /** For each stripe: the bits of the sum, then the count of each bucket. */
    private final AtomicLongArray cells;

    private Child(double[] bounds) {
      this.bounds = bounds;
      this.cells = new AtomicLongArray(STRIPES * stripeLength());
    }

    private int stripeLength() {
      return bounds.length + 2;
    }

    public void observe(double value) {
      observe(value, 1);
    }

    public void observe(double value, int times) {
      int index = Arrays.binarySearch(bounds, value);
      int stripe = ((int) Thread.currentThread().threadId() & (STRIPES - 1)) * stripeLength();
      cells.getAndAdd(stripe + 1 + (index >= 0 ? index : -index - 1), times);
      long sum;
      do {
        sum = cells.get(stripe);
      } while (!cells.weakCompareAndSetVolatile(
          stripe, sum, Double.doubleToRawLongBits(Double.longBitsToDouble(sum) + value * times)));
    }

    /** Observes a duration, converted to seconds. */
    public void observeNanos(long nanos) {
      observe(nanos / NANOS_PER_SECOND, 1);
    }

    public void observeNanos(long nanos, int times) {
      observe(nanos / NANOS_PER_SECOND, times);
    }

    private long[] counts() {
      long[] counts = new long[bounds.length + 1];
      for (int stripe = 0; stripe < cells.length(); stripe += stripeLength()) {
        for (int i = 0; i < counts.length; i++) {
          counts[i] += cells.get(stripe + 1 + i);
        }
      }
      return counts;
    }

    private double sum() {
      double sum = 0;
      for (int stripe = 0; stripe < cells.length(); stripe += stripeLength()) {
        sum += Double.longBitsToDouble(cells.get(stripe));
      }
      return sum;
    }

    private ClassicHistogramBuckets buckets() {
      ClassicHistogramBuckets.Builder builder = ClassicHistogramBuckets.builder();
      long[] counts = counts();
      for (int i = 0; i < counts.length; i++) {
        double bound = i < bounds.length ? bounds[i] : Double.POSITIVE_INFINITY;
        builder.bucket(bound, counts[i]);
      }
      return builder.build();
    }
  }
}
