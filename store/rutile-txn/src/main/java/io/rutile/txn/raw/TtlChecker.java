package io.rutile.txn.raw;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.txn.gc.Compaction;
import io.rutile.txn.gc.CompactionScheduler;
import io.rutile.txn.gc.LocalRegions;
import io.rutile.txn.gc.LocalRegions.LocalRegion;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the regions of an API V1TTL store that hold a lot of expired data, so that {@link
 * TtlFilter} frees the space even without new writes. It scans each local region until the expired
 * data reaches the threshold or the region ends, and replicates nothing. (API V2 has {@link
 * RawExpiry} instead.)
 *
 * <p>Threads: each step is a task of the given worker, and queues the next.
 */
public final class TtlChecker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TtlChecker.class);
  private static final int STEP_ENTRIES = Threshold.of(50_000);

  /**
   * A region is compacted when its expired data reaches this size, or the fraction {@code
   * EXPIRED_SHARE} of its data.
   */
  private static final long EXPIRED_BYTES = 32L << 20;

  private static final double EXPIRED_SHARE = 0.1;
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  /**
   * The checker's dependencies.
   *
   * @param worker a pool of one thread
   */
  public record Dependencies(
      KvEngine engine,
      LocalRegions regions,
      TaskPool worker,
      CompactionScheduler compactions,
      Clock clock,
      Timers timers,
      MetricRegistry metrics) {}

  private final Dependencies deps;
  private final CompatCounter.Child compacted;
  private final Histogram.Child seconds;
  private final Gauge.Child processed;
  private volatile Duration interval;
  private volatile boolean closed;
  private volatile Timers.Timeout next = () -> false;

  public TtlChecker(Dependencies deps, Duration interval) {
    this.deps = deps;
    this.interval = interval;
    this.compacted =
        deps.metrics()
            .counter("tikv_ttl_checker_actions", "TTL checker actions, by type", "type")
            .labels("compact");
    this.seconds =
        deps.metrics()
            .histogram(
                "tikv_ttl_checker_compact_duration",
                "Time to compact a region with expired keys",
                Histogram.exponentialBuckets(0.0005, 2.0, 20))
            .labels();
    this.processed =
        deps.metrics()
            .gauge(
                "tikv_ttl_checker_processed_regions",
                "Regions processed in the current or last TTL check")
            .labels();
    deps.metrics()
        .gauge("tikv_ttl_checker_poll_interval", "Interval between TTL checks, in milliseconds")
        .labels()
        .setSource(() -> this.interval.toMillis());
  }

  public void start() {
    scheduleCheck();
  }

  public void setInterval(Duration changed) {
    if (!changed.equals(interval)) {
      interval = changed;
      if (next.cancel()) {
        scheduleCheck();
      }
    }
  }

  private void scheduleCheck() {
    if (!closed) {
      next =
          deps.timers()
              .after(
                  interval.toNanos(),
                  () -> {
                    if (!deps.worker().offer(Priority.LOW, this::beginRound)) {
                      scheduleCheck();
                    }
                  });
    }
  }

  private void beginRound() {
    processed.set(0);
    nextRegion(new ArrayDeque<>(deps.regions().all()));
  }

  private void nextRegion(Deque<LocalRegion> due) {
    LocalRegion region = closed ? null : due.poll();
    if (region == null) {
      scheduleCheck();
    } else {
      RegionCheck check = new RegionCheck(region);
      deps.worker().resume(Priority.LOW, () -> step(check, due));
    }
  }

  private void step(RegionCheck check, Deque<LocalRegion> remaining) {
    try {
      if (!closed && check.scanBatch()) {
        deps.worker().resume(Priority.LOW, () -> step(check, remaining));
        return;
      }
      processed.add(1);
      if (!closed && check.isWorthCompacting()) {
        check.compact(() -> nextRegion(remaining));
        return;
      }
    } catch (RuntimeException e) {
      LOG.atWarn()
          .addKeyValue("region_id", check.regionId)
          .setCause(e)
          .log("failed to drop expired keys, will retry in the next TTL check");
    }
    nextRegion(remaining);
  }

  private final class RegionCheck {
    private final long regionId;
    private final byte[] start;
    private final byte[] end;
    private byte[] from;
    private long bytes;
    private long expiredBytes;

    RegionCheck(LocalRegion region) {
      this.regionId = region.id();
      this.start = KeyCodec.dataKey(region.start());
      this.end = KeyCodec.dataEndKey(region.end());
      this.from = start;
    }

    /** Scans one batch, and returns whether there is more to scan. */
    boolean scanBatch() {
      long now = TimeUnit.MILLISECONDS.toSeconds(deps.clock().wallMillis());
      try (EngineIterator rows = deps.engine().iterator(Cf.DEFAULT, from, end, SCAN)) {
        int scanned = 0;
        for (boolean valid = rows.seekToFirst();
            valid && expiredBytes < EXPIRED_BYTES;
            valid = rows.next()) {
          if (scanned++ == STEP_ENTRIES) {
            from = rows.key();
            return true;
          }
          byte[] value = rows.value();
          bytes += value.length;
          expiredBytes += TtlFilter.isExpired(value, now) ? value.length : 0;
        }
      }
      return false;
    }

    boolean isWorthCompacting() {
      return expiredBytes > 0 && expiredBytes >= Math.min(EXPIRED_BYTES, EXPIRED_SHARE * bytes);
    }

    /**
     * Submits the compaction, marked as overdue so that the scheduler does not decline it as too
     * costly. The next check is hours away.
     */
    void compact(Runnable onDone) {
      long startNanos = deps.clock().monotonicNanos();
      double share = expiredBytes / (double) bytes;
      deps.compactions()
          .submit(
              new Compaction(Cf.DEFAULT, new KeyRange(start, end), share, true, true),
              () -> closed,
              outcome -> {
                if (outcome == CompactionScheduler.Outcome.DONE) {
                  seconds.observeNanos(deps.clock().monotonicNanos() - startNanos);
                  compacted.increment();
                }
                onDone.run();
              });
    }
  }

  /** Stops the check in progress after its current step. */
  @Override
  public void close() {
    closed = true;
    next.cancel();
  }
}
