package io.rutile.pd.heat;

import io.rutile.base.clock.Clock;
import io.rutile.pd.core.ClusterImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The traffic of the last two days, as heat map columns: one column per minute for three hours, and
 * one per 15 minutes before that. That is 372 columns of at most 256 key ranges, or about 8 MB.
 *
 * <p>The housekeeping thread calls {@link #tick}; {@link #map} is thread-safe.
 */
public final class HeatHistory {
  private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_MINUTE_COLUMNS = 180;
  private static final int MINUTES_PER_QUARTER = 15;
  private static final int MAX_QUARTER_COLUMNS = 192;

  private final Clock clock;
  private final Supplier<ClusterImage> image;
  private final Deque<HeatColumn> minutes = new ArrayDeque<>();
  private final Deque<HeatColumn> quarters = new ArrayDeque<>();
  private long lastNanos;

  public HeatHistory(Clock clock, Supplier<ClusterImage> image) {
    this.clock = clock;
    this.image = image;
    this.lastNanos = clock.monotonicNanos();
  }

  /** Samples the traffic once a minute. */
  public void tick() {
    long now = clock.monotonicNanos();
    if (now - lastNanos < MINUTE_NANOS) {
      return;
    }
    lastNanos = now;
    HeatColumn column = sample();
    synchronized (this) {
      minutes.add(column);
      if (minutes.size() > MAX_MINUTE_COLUMNS) {
        List<HeatColumn> oldest = new ArrayList<>();
        for (int i = 0; i < MINUTES_PER_QUARTER; i++) {
          oldest.add(minutes.remove());
        }
        quarters.add(HeatColumn.mean(oldest).downsample(HeatColumn.MAX_RANGES));
      }
      if (quarters.size() > MAX_QUARTER_COLUMNS) {
        quarters.remove();
      }
    }
  }

  private HeatColumn sample() {
    return HeatColumn.of(image.get().regions(), clock.wallMillis());
  }

  /** Builds a heat map from the samples since {@code sinceMillis} and the current traffic. */
  public HeatMap map(Traffic kind, long sinceMillis) {
    List<HeatColumn> columns = new ArrayList<>();
    synchronized (this) {
      columns.addAll(quarters);
      columns.addAll(minutes);
    }
    columns.removeIf(column -> column.endMillis() < sinceMillis);
    columns.add(sample());
    return HeatMap.of(kind, columns);
  }
}
