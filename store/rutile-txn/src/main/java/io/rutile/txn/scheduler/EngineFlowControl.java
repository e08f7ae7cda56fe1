package io.rutile.txn.scheduler;

import io.rutile.base.clock.Clock;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineStatistics;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Throttles writes before the engine has to stall. An engine stall blocks everything, including
 * apply on followers, whereas a rejection makes only that client back off.
 *
 * <p>Two signals are sampled once a second. Too many L0 files mean that flushes outpace
 * compactions, so writes are rate-limited. The limit starts somewhat below the previous throughput,
 * and drops with each sample in which the file count has not fallen. Once the count is low enough,
 * the limit grows until it is no longer needed. Pending compaction bytes make a fraction of writes
 * fail, rising from none at the soft limit to all at the hard limit.
 *
 * <p>Without pressure, a write costs one counter update. Thread-safe; {@link #observe} is called by
 * one thread at a time.
 */
public final class EngineFlowControl {
  private static final long NO_LIMIT = Long.MAX_VALUE;
  private static final long MIN_BYTES_PER_SECOND = 1 << 20;
  private static final double INITIAL_LIMIT_FACTOR = 0.8;
  private static final double DECREASE_FACTOR = 0.9;
  private static final double INCREASE_FACTOR = 1.25;

  /** The weight of the latest sample in the L0 moving average. */
  private static final double AVERAGE_WEIGHT = 0.1;

  /** The thresholds of flow control. */
  @Section("storage.flow-control")
  public record Settings(
      @Setting(
              key = "enable",
              about = "Whether writes are throttled when compaction falls behind.",
              byDefault = "true",
              online = true)
          boolean enabled,
      @Setting(
              key = "l0-files-threshold",
              about = "Number of level-0 SST files above which writes are throttled.",
              byDefault = "20",
              min = "1",
              max = "1000000",
              online = true)
          int level0Files,
      @Setting(
              key = "soft-pending-compaction-bytes-limit",
              about =
                  "Pending compaction bytes above which some writes are rejected with"
                      + " ServerIsBusy.",
              byDefault = "192GB",
              bytes = true,
              online = true)
          long softPendingBytes,
      @Setting(
              key = "hard-pending-compaction-bytes-limit",
              about =
                  "Pending compaction bytes above which all writes are rejected with ServerIsBusy.",
              byDefault = "1TB",
              bytes = true,
              online = true)
          long hardPendingBytes) {
    public Settings {
      if (hardPendingBytes <= softPendingBytes) {
        throw new IllegalArgumentException(
            "hard-pending-compaction-bytes-limit must be greater than"
                + " soft-pending-compaction-bytes-limit");
      }
    }

    public static Settings defaults() {
      return ConfigRecords.defaults(Settings.class);
    }
  }

  private final Clock clock;
  private final LongAdder admitted = new LongAdder();
  private final CompatCounter.Child rejections;
  private final Gauge flowGauge;
  private final Gauge limitGauge;
  private final Gauge ratioGauge;
  private final Gauge level0Gauge;
  private final Gauge level0AverageGauge;
  private final Gauge memtableGauge;
  private final Gauge pendingBytesGauge;
  private volatile Settings settings;
  private volatile boolean unthrottled = true;
  private long limit = NO_LIMIT;
  private double tokens;
  private long lastRefillNanos;
  private double discardRatio;
  private double discardAccumulator;
  private int lastLevel0;
  private long lastSampleNanos;

  public EngineFlowControl(Clock clock, MetricRegistry metrics, Settings settings) {
    this.clock = clock;
    this.settings = settings;
    this.lastSampleNanos = clock.monotonicNanos();
    rejections =
        metrics
            .counter(
                "tikv_scheduler_throttle_action_total",
                "Writes rejected by flow control",
                "cf",
                "type")
            .labels("all", "refused");
    flowGauge =
        metrics.gauge(
            "tikv_scheduler_write_flow",
            "Write throughput admitted by flow control, in bytes per second");
    limitGauge =
        metrics.gauge(
            "tikv_scheduler_throttle_flow",
            "Write throughput limit of flow control, in bytes per second; 0 when not throttling");
    ratioGauge =
        metrics.gauge(
            "tikv_scheduler_discard_ratio", "Fraction of writes rejected by flow control");
    level0Gauge = metrics.gauge("tikv_scheduler_l0", "Number of level-0 SST files", "cf");
    level0AverageGauge =
        metrics.gauge(
            "tikv_scheduler_l0_avg", "Moving average of the number of level-0 SST files", "cf");
    memtableGauge =
        metrics.gauge("tikv_scheduler_memtable", "Number of memtables waiting to be flushed", "cf");
    pendingBytesGauge =
        metrics.gauge("tikv_scheduler_pending_compaction_bytes", "Pending compaction bytes", "cf");
  }

  /** Changes the settings, which take effect at the next sample. */
  public void setSettings(Settings changed) {
    settings = changed;
  }

  /** Whether a write of about {@code bytes} is admitted now. */
  public boolean tryAdmit(long bytes) {
    if (!unthrottled && !tryAdmitUnderPressure(bytes)) {
      rejections.increment();
      return false;
    }
    admitted.add(bytes);
    return true;
  }

  private synchronized boolean tryAdmitUnderPressure(long bytes) {
    discardAccumulator += discardRatio;
    if (discardAccumulator >= 1) {
      discardAccumulator -= 1;
      return false;
    }
    if (limit == NO_LIMIT) {
      return true;
    }
    long now = clock.monotonicNanos();
    double seconds = (now - lastRefillNanos) / (double) TimeUnit.SECONDS.toNanos(1);
    lastRefillNanos = now;
    tokens = Math.min(limit, tokens + seconds * limit);
    if (tokens <= 0) {
      return false;
    }
    tokens -= bytes; // The balance may go negative, so that a large write can pass.
    return true;
  }

  /** Samples the engine's statistics, and adjusts the limits. */
  public synchronized void observe(EngineStatistics engine) {
    long now = clock.monotonicNanos();
    double seconds = Math.max(1, now - lastSampleNanos) / (double) TimeUnit.SECONDS.toNanos(1);
    lastSampleNanos = now;
    long flow = (long) (admitted.sumThenReset() / seconds);
    Settings current = settings;
    adaptLimit(current, engine.level0Files(), flow, now);
    discardRatio =
        current.enabled()
            ? Math.clamp(
                (engine.pendingCompactionBytes() - current.softPendingBytes())
                    / (double) (current.hardPendingBytes() - current.softPendingBytes()),
                0,
                1)
            : 0;
    unthrottled = limit == NO_LIMIT && discardRatio == 0;
    flowGauge.set(flow);
    limitGauge.set(limit == NO_LIMIT ? 0 : limit);
    ratioGauge.set(discardRatio);
    for (Cf cf : Cf.data()) {
      updateGauges(engine, cf.wireName());
    }
  }

  private void updateGauges(EngineStatistics engine, String cf) {
    long level0 = engine.properties().getOrDefault("rocksdb.num-files-at-level0/" + cf, 0L);
    level0Gauge.labels(cf).set(level0);
    Gauge.Child average = level0AverageGauge.labels(cf);
    average.set(average.get() + (level0 - average.get()) * AVERAGE_WEIGHT);
    memtableGauge
        .labels(cf)
        .set(engine.properties().getOrDefault("rocksdb.num-immutable-mem-table/" + cf, 0L));
    pendingBytesGauge
        .labels(cf)
        .set(
            engine
                .properties()
                .getOrDefault("rocksdb.estimate-pending-compaction-bytes/" + cf, 0L));
  }

  private void adaptLimit(Settings current, int level0, long flow, long now) {
    boolean underPressure = current.enabled() && level0 > current.level0Files();
    if (underPressure && limit == NO_LIMIT) {
      limit = Math.max(MIN_BYTES_PER_SECOND, (long) (flow * INITIAL_LIMIT_FACTOR));
      tokens = limit;
      lastRefillNanos = now;
    } else if (underPressure && level0 >= lastLevel0) {
      limit = Math.max(MIN_BYTES_PER_SECOND, (long) (limit * DECREASE_FACTOR));
    } else if (!underPressure && limit != NO_LIMIT) {
      limit = flow < limit / 2 ? NO_LIMIT : (long) (limit * INCREASE_FACTOR);
    }
    lastLevel0 = level0;
  }
}
