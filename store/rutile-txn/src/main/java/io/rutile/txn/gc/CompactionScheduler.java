package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.CompactionCost;
import io.rutile.engine.api.KvEngine;
import io.rutile.txn.gc.LocalRegions.LocalRegion;
import io.rutile.txn.pool.Priority;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs all compactions that a store starts in order to free space: for GC, expired keys, orphan
 * values and deleted ranges.
 *
 * <p>They run one at a time, starting with the one that frees the most bytes per byte rewritten. A
 * compaction that would rewrite more than {@value #MAX_REWRITE_RATIO} times what it frees is
 * declined, unless it is small or {@linkplain Compaction#overdue overdue}.
 *
 * <p>All replicas of a region find the same garbage at the same time, and if they all compacted at
 * once, every quorum would be slow. So each replica compacts in its own time slot, determined by
 * the wall clock. This needs no coordination, and clock skew can only increase latency.
 *
 * <p>Owned by: the GC worker.
 */
public final class CompactionScheduler {
  private static final Logger LOG = LoggerFactory.getLogger(CompactionScheduler.class);

  static final int MAX_REWRITE_RATIO = 4;

  /** A compaction that rewrites less than this is never declined, and does not wait for a slot. */
  static final long SMALL_BYTES = 16L << 20;

  static final long SLOT_MILLIS = TimeUnit.SECONDS.toMillis(20);

  /** The last part of a slot, in which no compaction starts so that running ones can finish. */
  private static final long GUARD_MILLIS = SLOT_MILLIS / 4;

  /** A compaction that has been queued for this long stops waiting for its slot. */
  static final long MAX_WAIT_MILLIS = TimeUnit.MINUTES.toMillis(5);

  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The outcome of a submitted compaction. */
  public enum Outcome {
    DONE,
    /** The compaction would free too little space. */
    DECLINED,
    /** The compaction failed or was cancelled. */
    ABORTED
  }

  /**
   * The scheduler's dependencies.
   *
   * @param regions the local regions, which determine this store's time slots
   */
  public record Dependencies(
      KvEngine engine,
      LocalRegions regions,
      GcThreads threads,
      Clock clock,
      Timers timers,
      MetricRegistry metrics) {}

  private record Queued(
      Compaction compaction,
      double freedBytes,
      double rewrittenBytes,
      LocalRegions.TimeSlot slot,
      long enqueuedNanos,
      BooleanSupplier cancelled,
      Consumer<Outcome> done) {
    double freedPerRewrittenByte() {
      return freedBytes / Math.max(1, rewrittenBytes);
    }
  }

  private final Dependencies deps;
  private final Histogram.Child seconds;
  private final CompatCounter estimatedBytes;
  private final List<Queued> queue = new ArrayList<>();
  private boolean scheduled;

  public CompactionScheduler(Dependencies deps) {
    this.deps = deps;
    seconds =
        deps.metrics()
            .histogram(
                "tikv_auto_compaction_duration_seconds",
                "Time to compact a range because of its garbage",
                Histogram.exponentialBuckets(0.0005, 2.0, 20),
                "type")
            .labels("compact");
    estimatedBytes =
        deps.metrics()
            .counter(
                "rutile_space_compaction_bytes_total",
                "Estimated bytes that compactions for space have freed and rewritten.",
                "type");
  }

  /**
   * Queues a compaction.
   *
   * @param cancelled tells whether the compaction has been cancelled
   * @param done called once with the outcome, in a later task of the worker
   */
  public void submit(Compaction compaction, BooleanSupplier cancelled, Consumer<Outcome> done) {
    KeyRange range = compaction.range();
    CompactionCost cost = deps.engine().compactionCost(compaction.cf(), range.start(), range.end());
    double freed = Math.clamp(compaction.garbageShare(), 0, 1) * cost.rangeBytes();
    double rewritten = Math.max(0, cost.fileBytes() - freed);
    boolean small = rewritten < SMALL_BYTES;
    if (!small && !compaction.overdue() && rewritten > MAX_REWRITE_RATIO * freed) {
      onWorker(() -> done.accept(Outcome.DECLINED));
      return;
    }
    LocalRegions.TimeSlot slot = small ? LocalRegions.TimeSlot.ALWAYS : slotAt(range.start());
    long now = deps.clock().monotonicNanos();
    queue.add(new Queued(compaction, freed, rewritten, slot, now, cancelled, done));
    if (!scheduled) {
      scheduled = true;
      onWorker(this::runNext);
    }
  }

  /**
   * Returns this store's time slot for the region that contains the key. A range without a local
   * replica, such as that of a removed region, need not wait for a slot.
   */
  private LocalRegions.TimeSlot slotAt(byte[] dataKey) {
    for (LocalRegion region : deps.regions().all()) {
      if (Bytes.inRange(
          dataKey, KeyCodec.dataKey(region.start()), KeyCodec.dataEndKey(region.end()))) {
        return region.slot();
      }
    }
    return LocalRegions.TimeSlot.ALWAYS;
  }

  private void runNext() {
    Queued next =
        queue.stream()
            .filter(this::isDue)
            .max(Comparator.comparingDouble(Queued::freedPerRewrittenByte))
            .orElse(null);
    if (next == null) {
      scheduled = !queue.isEmpty();
      if (scheduled) {
        deps.timers().after(POLL_NANOS, () -> onWorker(this::runNext));
      }
      return;
    }
    queue.remove(next);
    deps.threads()
        .pool()
        .resume(
            Priority.LOW,
            () -> {
              Outcome outcome = next.cancelled.getAsBoolean() ? Outcome.ABORTED : run(next);
              onWorker(() -> next.done.accept(outcome));
              onWorker(this::runNext);
            });
  }

  private boolean isDue(Queued queued) {
    long waitedMillis =
        TimeUnit.NANOSECONDS.toMillis(deps.clock().monotonicNanos() - queued.enqueuedNanos);
    LocalRegions.TimeSlot slot = queued.slot;
    long offsetInSlotMillis =
        Math.floorMod(
            deps.clock().wallMillis() - slot.index() * SLOT_MILLIS, slot.count() * SLOT_MILLIS);
    return slot.count() == 1
        || offsetInSlotMillis < SLOT_MILLIS - GUARD_MILLIS
        || waitedMillis >= MAX_WAIT_MILLIS
        || queued.cancelled.getAsBoolean();
  }

  private Outcome run(Queued queued) {
    Compaction compaction = queued.compaction;
    KeyRange range = compaction.range();
    long startNanos = deps.clock().monotonicNanos();
    try {
      deps.engine()
          .compactRange(compaction.cf(), range.start(), range.end(), compaction.usesFilter());
    } catch (RuntimeException e) {
      LOG.atWarn()
          .addKeyValue("cf", compaction.cf().wireName())
          .setCause(e)
          .log("compaction failed, will retry");
      return Outcome.ABORTED;
    }
    seconds.observeNanos(deps.clock().monotonicNanos() - startNanos);
    estimatedBytes.labels("freed").add((long) queued.freedBytes);
    estimatedBytes.labels("rewritten").add((long) queued.rewrittenBytes);
    return Outcome.DONE;
  }

  private void onWorker(Runnable task) {
    deps.threads().onWorker(task);
  }
}
