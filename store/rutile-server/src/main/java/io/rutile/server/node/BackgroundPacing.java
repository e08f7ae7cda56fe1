package io.rutile.server.node;

import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.engine.api.KvEngine;
import io.rutile.store.snapshot.SnapshotThrottle;
import io.rutile.store.transport.GrpcRaftTransport;
import io.rutile.txn.groups.BackgroundQuota;
import io.rutile.txn.pool.TaskPool;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Throttles compactions, GC, backups and long reads according to a {@link BackgroundBudget}, and
 * outgoing snapshots according to a {@link MoveBudget}. Both rate limits adapt to the latency of
 * foreground requests. Owned by its thread.
 */
final class BackgroundPacing {
  /** Requests whose latency reflects the store's health: they are short, and wait for no lock. */
  private static final Set<String> FOREGROUND =
      Set.of("kv_get", "kv_batch_get", "kv_prewrite", "kv_commit", "raw_get", "raw_put");

  /**
   * Compactions are not throttled once their pending bytes exceed this share of the limit at which
   * flow control rejects writes.
   */
  private static final double MAX_PENDING_COMPACTION_SHARE = 1 / 8.0;

  private final NodeContext context;
  private final Histogram durations;
  private final KvEngine engine;
  private final GrpcRaftTransport transport;
  private final BackgroundQuota quota;
  private final TaskPool reads;
  private final BackgroundBudget budget = new BackgroundBudget();
  private final MoveBudget moveBudget = new MoveBudget();
  private final SnapshotThrottle snapshots;
  private final Gauge budgetGauge;
  private final Gauge snapshotGauge;
  private long[] previousCounts = {};

  /** {@code durations} is the request latency histogram, labelled by request type. */
  BackgroundPacing(NodeContext context, Histogram durations, KvEngine engine, StoreLayers layers) {
    this.context = context;
    this.durations = durations;
    this.engine = engine;
    this.transport = layers.transport();
    this.quota = layers.storage().resourceGroups().quota();
    this.reads = layers.storage().readPool();
    this.snapshots = layers.store().snapshotThrottle();
    this.snapshotGauge =
        context
            .metrics()
            .gauge(
                "rutile_snapshot_budget_bytes",
                "Rate limit of outgoing snapshots, in bytes per second; 0 for no limit.");
    this.budgetGauge =
        context
            .metrics()
            .gauge(
                "rutile_background_budget_bytes",
                "Rate limit of compactions, in bytes per second; 0 for no limit.");
  }

  PeriodicTask start() {
    return new PeriodicTask(
        "pacing",
        "failed to pace background work",
        Duration.ofSeconds(1),
        context.clock(),
        _ -> update());
  }

  private void update() {
    long[] counts = latencyCountsSinceLastUpdate();
    long requests = Arrays.stream(counts).sum();
    double p99 = percentile(durations.bounds(), counts, 0.99 * requests);
    var config = context.live().current();
    long min = config.storage().backgroundMinBytesPerSecond();
    long epochSecond = context.clock().wallMillis() / 1000;
    snapshots.setBudget(
        moveBudget.update(epochSecond, requests, p99, snapshots.drainMovedBytes(), min));
    snapshotGauge.set(snapshots.budget());
    transport.setSnapshotBudget(snapshots.budget());
    long rate = budget.update(requests, p99, min);
    budgetGauge.set(rate);
    engine.paceCompactions(
        compactionRate(
            rate,
            () -> engine.basicStatistics().pendingCompactionBytes(),
            config.flowControl().softPendingBytes()));
    double cores = BackgroundBudget.cpuShare(rate) * Runtime.getRuntime().availableProcessors();
    quota.setPacingLimit(cores);
    reads.setPacingLimit(cores);
  }

  static long compactionRate(long budget, LongSupplier pendingBytes, long softPendingBytes) {
    return budget == BackgroundBudget.UNLIMITED
            || pendingBytes.getAsLong() > MAX_PENDING_COMPACTION_SHARE * softPendingBytes
        ? BackgroundBudget.UNLIMITED
        : budget;
  }

  private long[] latencyCountsSinceLastUpdate() {
    long[] totals = new long[durations.bounds().length + 1];
    durations
        .counts()
        .forEach((labels, counts) -> {
          if (FOREGROUND.contains(labels.getFirst())) {
            Arrays.setAll(totals, i -> totals[i] + counts[i]);
          }
        });
    long[] recent = Arrays.copyOf(previousCounts, totals.length);
    Arrays.setAll(recent, i -> totals[i] - recent[i]);
    previousCounts = totals;
    return recent;
  }

  /** Returns the value at {@code rank}, interpolated within its bucket. */
  private static double percentile(double[] bounds, long[] counts, double rank) {
    double remaining = rank;
    for (int i = 0; i < bounds.length; i++) {
      if (counts[i] > 0 && remaining <= counts[i]) {
        double lower = i == 0 ? 0 : bounds[i - 1];
        return lower + (bounds[i] - lower) * remaining / counts[i];
      }
      remaining -= counts[i];
    }
    return bounds[bounds.length - 1];
  }
}
