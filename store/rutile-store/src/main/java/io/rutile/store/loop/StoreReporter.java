package io.rutile.store.loop;

import io.rutile.base.error.Async;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.proto.pdpb.TimeInterval;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.proto.replicationmodepb.StoreDRAutoSyncStatus;
import io.rutile.store.disk.DiskSpace.Usage;
import io.rutile.store.disk.StoreHealth.Condition;
import io.rutile.store.pd.Admission;
import io.rutile.store.pd.LoadReport;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionBuckets;
import io.rutile.store.region.RegionHandle;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends store heartbeats to PD, and acts on the responses. Owned by: the store heartbeat worker. It
 * runs on the ticks of the first store loop, so PD notices if that hangs.
 */
public final class StoreReporter {
  private static final long MILLIS_PER_SECOND = 1_000L;

  private final StoreContext store;
  private final Runnable awaken;
  private final Consumer<RecoveryPlan> recover;
  private final Consumer<ReplicationStatus> replicate;
  private final AtomicReference<@Nullable StoreReport> recovered = new AtomicReference<>();
  private final long startSeconds;

  private final RemnantSweep sweep;
  private long lastSeconds;
  private long nextNanos;
  private volatile boolean stopping;
  private boolean stoppingTold;
  private Condition reportedCondition = Condition.FIT;
  private Usage reportedUsage = Usage.NORMAL;
  private List<Long> reportedCorrupt = List.of();

  /**
   * The last reported DR status. A change is reported at once, since writes may be blocked until PD
   * sees it.
   */
  private @Nullable StoreDRAutoSyncStatus reportedReplication;

  /**
   * Creates the reporter.
   *
   * @param awaken wakes all hibernated regions, which PD requests when stores are unhealthy
   * @param recover receives unsafe recovery plans
   * @param replicate receives the DR auto-sync status
   */
  public StoreReporter(
      StoreContext store,
      Runnable awaken,
      Consumer<RecoveryPlan> recover,
      Consumer<ReplicationStatus> replicate) {
    this.awaken = awaken;
    this.recover = recover;
    this.replicate = replicate;
    this.store = store;
    this.sweep = new RemnantSweep(store);
    this.startSeconds = store.clock().wallMillis() / MILLIS_PER_SECOND;
    this.lastSeconds = startSeconds;
    this.nextNanos = store.clock().monotonicNanos();
  }

  /** Makes the next tick report a finished step of unsafe recovery. Thread-safe. */
  public void onRecovered(StoreReport report) {
    recovered.set(report);
  }

  /** Makes the next tick tell PD that the store is stopping. Thread-safe. */
  public void onStopping() {
    stopping = true;
  }

  public void tick() {
    long now = store.clock().monotonicNanos();
    StoreReport step = recovered.getAndSet(null);
    boolean switched = !Objects.equals(store.replication().taken(), reportedReplication);
    Condition condition = store.health().condition();
    List<Long> corrupt = store.quarantine().regionIds();
    Usage usage = store.disk().usage();
    boolean news =
        switched
            || !corrupt.equals(reportedCorrupt)
            || condition != reportedCondition
            || usage != reportedUsage
            || (stopping && !stoppingTold);
    if (now - nextNanos < 0 && step == null && !news) {
      return;
    }
    stoppingTold = stopping;
    reportedCondition = condition;
    reportedUsage = usage;
    reportedCorrupt = corrupt;
    nextNanos = now + store.config().heartbeat().store().toNanos();
    report(step);
  }

  private void report(@Nullable StoreReport step) {
    int regions = 0;
    int leaders = 0;
    int asleep = 0;
    int leaderless = 0;
    int buckets = 0;
    int flashbacks = 0;
    for (RegionHandle handle : store.directory().handles()) {
      ReadView view = handle.view();
      regions++;
      asleep += handle.hibernating() ? 1 : 0;
      leaderless += view != null && view.leaderId() == 0 ? 1 : 0;
      leaders += view != null && view.leader() ? 1 : 0;
      RegionBuckets divided = handle.buckets();
      buckets += divided == null ? 0 : divided.bounds().size() - 1;
      flashbacks += view != null && view.flashbackStartTs() != 0 ? 1 : 0;
    }
    store.metrics().details(buckets, flashbacks);
    store.metrics().counts(regions, leaders);
    store.metrics().hibernated(regions - asleep, asleep);
    store.metrics().leaderless(leaderless);
    store
        .metrics()
        .snapshots()
        .inFlight(
            store.snapshotRegistry().sendingCount(),
            store.snapshotRegistry().receivingCount(),
            store.snapshotRegistry().installingCount());
    long slowScore = store.health().slowScore();
    store.metrics().slowScore(slowScore);
    long nowSeconds = store.clock().wallMillis() / MILLIS_PER_SECOND;
    StoreStats.Builder stats =
        StoreStats.newBuilder()
            .setStoreId(store.storeId())
            .setRegionCount(regions)
            .setStartTime((int) startSeconds)
            .setIsStopping(stoppingTold)
            .addAllDamagedRegionsId(reportedCorrupt)
            .setInterval(
                TimeInterval.newBuilder()
                    .setStartTimestamp(lastSeconds)
                    .setEndTimestamp(nowSeconds))
            .setSendingSnapCount(store.snapshotRegistry().sendingCount())
            .setReceivingSnapCount(store.snapshotRegistry().receivingCount())
            .setApplyingSnapCount(store.snapshotRegistry().installingCount())
            .setSlowScore(slowScore);
    Admission.describe(stats, store.disk(), reportedCondition, store.config());
    LoadReport.fill(stats, store.directory().handles(), nowSeconds - lastSeconds);
    lastSeconds = nowSeconds;
    StoreHeartbeatRequest.Builder request = StoreHeartbeatRequest.newBuilder().setStats(stats);
    if (step != null) {
      request.setStoreReport(step);
    }
    reportedReplication = store.replication().taken();
    if (reportedReplication != null) {
      request.setDrAutosyncStatus(reportedReplication);
    }
    sweep.fill(request);
    send(request.build());
  }

  private void send(StoreHeartbeatRequest request) {
    Async.thenAccept(
        store.pd().storeHeartbeat(request),
        response -> {
          sweep.onAnswer(request, response);
          if (response.getRepairing()) {
            store.snapshotRegistry().pace().onUrgentSnapshot();
          }
          if (response.hasReplicationStatus()) {
            replicate.accept(response.getReplicationStatus());
          }
          if (response.hasRecoveryPlan()) {
            sweep.guard(response, () -> recover.accept(response.getRecoveryPlan()));
          }
          if (response.hasAwakenRegions()) {
            awaken.run();
          }
        });
  }
}
