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
 * is triggered by the ticks of the first store loop, so PD notices if that loop hangs.
 */
public final class StoreReporter {
  private static final long MILLIS_PER_SECOND = 1_000L;

  private final StoreContext store;
  private final Runnable awaken;
  private final Consumer<RecoveryPlan> onRecoveryPlan;
  private final Consumer<ReplicationStatus> onReplicationStatus;
  private final AtomicReference<@Nullable StoreReport> pendingRecoveryReport =
      new AtomicReference<>();
  private final long startSeconds;

  private final RemnantSweep sweep;
  private long lastSeconds;
  private long nextNanos;
  private boolean reportedStopping;
  private Condition reportedCondition = Condition.HEALTHY;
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
   * @param onRecoveryPlan receives unsafe recovery plans
   * @param onReplicationStatus receives the DR auto-sync status
   */
  public StoreReporter(
      StoreContext store,
      Runnable awaken,
      Consumer<RecoveryPlan> onRecoveryPlan,
      Consumer<ReplicationStatus> onReplicationStatus) {
    this.awaken = awaken;
    this.onRecoveryPlan = onRecoveryPlan;
    this.onReplicationStatus = onReplicationStatus;
    this.store = store;
    this.sweep = new RemnantSweep(store);
    this.startSeconds = store.clock().wallMillis() / MILLIS_PER_SECOND;
    this.lastSeconds = startSeconds;
    this.nextNanos = store.clock().monotonicNanos();
  }

  /** Makes the next tick report a finished step of unsafe recovery. Thread-safe. */
  public void onRecovered(StoreReport report) {
    pendingRecoveryReport.set(report);
  }

  public void tick() {
    long now = store.clock().monotonicNanos();
    StoreReport recoveryReport = pendingRecoveryReport.getAndSet(null);
    boolean replicationChanged =
        !Objects.equals(store.replication().appliedStatus(), reportedReplication);
    Condition condition = store.health().condition();
    boolean stopping = store.health().isStopping();
    List<Long> corrupt = store.quarantine().regionIds();
    Usage usage = store.disk().usage();
    boolean changed =
        replicationChanged
            || !corrupt.equals(reportedCorrupt)
            || condition != reportedCondition
            || usage != reportedUsage
            || (stopping && !reportedStopping);
    if (now - nextNanos < 0 && recoveryReport == null && !changed) {
      return;
    }
    reportedStopping = stopping;
    reportedCondition = condition;
    reportedUsage = usage;
    reportedCorrupt = corrupt;
    nextNanos = now + store.config().heartbeat().store().toNanos();
    report(recoveryReport);
  }

  private void report(@Nullable StoreReport recoveryReport) {
    int regions = 0;
    int leaders = 0;
    int hibernated = 0;
    int leaderless = 0;
    int buckets = 0;
    int flashbacks = 0;
    for (RegionHandle handle : store.directory().handles()) {
      ReadView view = handle.view();
      regions++;
      hibernated += handle.hibernating() ? 1 : 0;
      leaderless += view != null && view.leaderId() == 0 ? 1 : 0;
      leaders += view != null && view.leader() ? 1 : 0;
      RegionBuckets regionBuckets = handle.buckets();
      buckets += regionBuckets == null ? 0 : regionBuckets.bounds().size() - 1;
      flashbacks += view != null && view.flashbackStartTs() != 0 ? 1 : 0;
    }
    store.metrics().setBucketAndFlashbackCounts(buckets, flashbacks);
    store.metrics().setRegionCounts(regions, leaders);
    store.metrics().setHibernationCounts(regions - hibernated, hibernated);
    store.metrics().setLeaderlessCount(leaderless);
    store
        .metrics()
        .snapshots()
        .setInFlight(
            store.snapshotRegistry().sendingCount(),
            store.snapshotRegistry().receivingCount(),
            store.snapshotRegistry().installingCount());
    long slowScore = store.health().slowScore();
    store.metrics().setSlowScore(slowScore);
    long nowSeconds = store.clock().wallMillis() / MILLIS_PER_SECOND;
    StoreStats.Builder stats =
        StoreStats.newBuilder()
            .setStoreId(store.storeId())
            .setRegionCount(regions)
            .setStartTime((int) startSeconds)
            .setIsStopping(reportedStopping)
            .addAllDamagedRegionsId(reportedCorrupt)
            .setInterval(
                TimeInterval.newBuilder()
                    .setStartTimestamp(lastSeconds)
                    .setEndTimestamp(nowSeconds))
            .setSendingSnapCount(store.snapshotRegistry().sendingCount())
            .setReceivingSnapCount(store.snapshotRegistry().receivingCount())
            .setApplyingSnapCount(store.snapshotRegistry().installingCount())
            .setSlowScore(slowScore);
    Admission.fillStats(stats, store.disk(), reportedCondition, store.config());
    LoadReport.fill(stats, store.directory().handles(), nowSeconds - lastSeconds);
    lastSeconds = nowSeconds;
    StoreHeartbeatRequest.Builder request = StoreHeartbeatRequest.newBuilder().setStats(stats);
    if (recoveryReport != null) {
      request.setStoreReport(recoveryReport);
    }
    reportedReplication = store.replication().appliedStatus();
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
          sweep.onResponse(request, response);
          if (response.getRepairing()) {
            store.snapshotRegistry().throttle().onUrgentSnapshot();
          }
          if (response.hasReplicationStatus()) {
            onReplicationStatus.accept(response.getReplicationStatus());
          }
          if (response.hasRecoveryPlan()) {
            sweep.markStoppedPeers(
                response, () -> onRecoveryPlan.accept(response.getRecoveryPlan()));
          }
          if (response.hasAwakenRegions()) {
            awaken.run();
          }
        });
  }
}
